/**
 * Limits the number of connections, TLS handshakes included. At the limit, other nodes and health
 * probes must still get through, but a connection does not show who sent it. So a few spare
 * connections are accepted beyond the limit. Each serves one request, which the router rejects if
 * it is a client's.
 */
import type { Socket } from 'node:net';

/** The number of connections that are accepted beyond the limit. */
export const SPARE_CONNECTIONS = 16;
/** The minimum time between two reports that the limit is reached, in ms. */
export const REPORT_INTERVAL_MS = 60_000;

/** @param excess how many connections have arrived beyond the limit since the previous report */
export type OnLimitReached = (excess: number) => void;

export class ConnectionLimit {
  readonly max: number;
  readonly #onReached: OnLimitReached | undefined;
  readonly #regular = new Set<Socket>();
  /** The spare connections that have not sent a request yet, oldest first. */
  readonly #silent = new Set<Socket>();
  /** The other spare connections. */
  readonly #serving = new Set<Socket>();
  #excess = 0;
  #reportAt = Number.NEGATIVE_INFINITY;

  constructor(max: number, onReached?: OnLimitReached) {
    this.max = max;
    this.#onReached = onReached;
  }

  /** Counts a new TCP connection. If no spare is left, closes a silent one, or else the new one. */
  accept(socket: Socket): void {
    socket.once('close', () => {
      for (const sockets of [this.#regular, this.#silent, this.#serving]) sockets.delete(socket);
    });
    if (this.#regular.size < this.max) {
      this.#regular.add(socket);
      return;
    }
    this.#report();
    this.#silent.add(socket);
    if (this.#silent.size + this.#serving.size <= SPARE_CONNECTIONS) return;
    const [oldest = socket] = this.#silent;
    this.#silent.delete(oldest);
    oldest.destroy();
  }

  /** Called for each request. A spare connection becomes a regular one if there is room by now. */
  recordRequest(requestSocket: Socket): void {
    const socket = toTcpSocket(requestSocket);
    if (!this.#silent.delete(socket)) return;
    (this.#regular.size < this.max ? this.#regular : this.#serving).add(socket);
  }

  /** Whether the request on this socket has arrived beyond the limit. */
  isSpare(requestSocket: Socket): boolean {
    return this.#serving.has(toTcpSocket(requestSocket));
  }

  #report(): void {
    this.#excess += 1;
    const now = performance.now();
    if (now < this.#reportAt) return;
    this.#reportAt = now + REPORT_INTERVAL_MS;
    this.#onReached?.(this.#excess);
    this.#excess = 0;
  }
}

/** Node keeps the TCP socket of a TLS connection in `_parent`. */
function toTcpSocket(socket: Socket & { readonly _parent?: Socket | null }): Socket {
  return socket._parent ?? socket;
}
