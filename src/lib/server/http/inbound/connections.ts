/**
 * Tracks the in-flight requests of each connection. While a request waits for its response, the
 * client may pipeline another request, send garbage, or send nothing. The earlier response is
 * always sent first.
 */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { DISCARD_MS, IN_FLIGHT_REQUESTS_MAX } from '../limits.ts';
import type { RequestContext } from './request-context.ts';

export class ConnectionTracker {
  /** The in-flight requests of each connection, in order. */
  readonly #bySocket = new Map<Socket, RequestContext[]>();
  #inFlight = 0;
  readonly #onIdle: (() => void)[] = [];
  /**
   * Connections that sent invalid data, and close after the responses to their earlier requests.
   */
  readonly #ending = new WeakSet<Socket>();

  /**
   * Tracks a request until its response is sent or its connection closes. Returns false for a
   * pipelined request while too many requests are in flight, because a single packet can contain
   * thousands. A client that sends one request at a time is never rejected.
   */
  track(context: RequestContext): boolean {
    const { socket } = context.req;
    const open = this.#bySocket.get(socket) ?? this.#begin(socket);
    if (this.#inFlight >= IN_FLIGHT_REQUESTS_MAX && open.length > 0) return false;
    const before = open.at(-1);
    if (before !== undefined) before.hasPipelinedNext = true;
    open.push(context);
    this.#inFlight += 1;
    // 'close' is emitted after every response, and also when the response cannot be sent.
    context.res.on('close', () => this.#untrack(open, context));
    return true;
  }

  #begin(socket: Socket): RequestContext[] {
    const open: RequestContext[] = [];
    this.#bySocket.set(socket, open);
    socket.once('close', () => {
      this.#bySocket.delete(socket);
      // Node emits 'close' only on the first response. A pipelined response has no socket yet, and
      // would neither get the event nor be marked as destroyed.
      for (const { res } of open.slice()) {
        if (res.socket) continue;
        res.destroy();
        res.emit('close');
      }
    });
    return open;
  }

  #untrack(open: RequestContext[], context: RequestContext): void {
    const index = open.indexOf(context);
    if (index < 0) return;
    if (open.length === 1) open.pop();
    else open.splice(index, 1);
    this.#inFlight -= 1;
    if (!context.req.complete) limitDiscarding(context.req);
    if (this.#inFlight === 0) for (const resolve of this.#onIdle.splice(0)) resolve();
  }

  /** Destroys the connections of the in-flight requests that match, and returns the number of those requests. */
  destroyWhere(isMatch: (context: RequestContext) => boolean): number {
    const matches = [...this.#bySocket.values()].flat().filter(isMatch);
    for (const { req } of matches) req.socket.destroy();
    return matches.length;
  }

  /** Whether the connection closes after the response to its last request. */
  isEnding(socket: Socket): boolean {
    return this.#bySocket.get(socket)?.at(-1)?.isLast ?? false;
  }

  /** Whether this connection has a request in flight. */
  hasRequestInFlight(socket: Socket): boolean {
    return (this.#bySocket.get(socket)?.length ?? 0) > 0;
  }

  /**
   * Resolves when no request is in flight. Marks the last pending response of each connection with
   * `Connection: close`.
   */
  idle(): Promise<void> {
    for (const open of this.#bySocket.values()) {
      const last = open.at(-1);
      if (last === undefined) continue;
      last.isLast = true;
      last.res.shouldKeepAlive = false;
    }
    if (this.#inFlight === 0) return Promise.resolve();
    return new Promise((resolve) => {
      this.#onIdle.push(resolve);
    });
  }

  /**
   * Called when a connection has sent invalid data. Closes it after the responses to its complete
   * requests, or immediately if only a partly sent response is in flight. Returns false if neither
   * applies: the caller can then respond to the invalid data.
   */
  endAfterResponses(socket: Socket): boolean {
    // The parser reports the error again for every later chunk.
    if (this.#ending.has(socket)) return true;
    const open = this.#bySocket.get(socket) ?? [];
    const received = open.filter(({ req }) => req.complete);
    let remaining = received.length;
    for (const { res } of received) {
      res.once('finish', () => {
        remaining -= 1;
        if (remaining === 0) socket.destroySoon();
      });
    }
    if (remaining > 0) {
      this.#ending.add(socket);
      return true;
    }
    const isHalfSent = open.some(({ res }) => res.headersSent);
    if (isHalfSent) socket.destroy();
    return isHalfSent;
  }
}

/** Limits how long the rest of a request body is discarded after the response was sent. */
function limitDiscarding(req: IncomingMessage): void {
  const timer = setTimeout(() => {
    if (!req.complete) req.socket.destroy();
  }, DISCARD_MS).unref();
  req.once('close', () => clearTimeout(timer));
}
