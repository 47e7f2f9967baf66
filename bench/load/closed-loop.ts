/**
 * Closed-loop load: each connection sends its next request when the previous response arrives. It
 * uses raw sockets, because a client that needs as much CPU as the server would measure itself.
 * This one needs about a fifth.
 */
import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import type { Latencies } from './latencies.ts';
import type { Protocol } from './protocol.ts';

const READ_BYTES = 64 * 1024;
/**
 * A busy server accepts connections slowly, and a connection beyond its backlog is retried a second
 * later. So only this many connect at a time. Each sends one request and then waits until all are
 * connected.
 */
const CONNECTING_MAX = 64;

interface LoopOptions {
  readonly port: number;
  /** Whether to use TLS. The certificate is not verified. */
  readonly isTls?: boolean;
  /** Called for each connection. */
  readonly newProtocol: () => Protocol;
  readonly connections: number;
}

/** One connection of the loop. */
class Client {
  readonly #loop: ClosedLoop;
  readonly #protocol: Protocol;
  readonly #socket: Socket;
  /** The bytes of an incomplete response. */
  #partial: Buffer | null = null;
  #sentAt = 0;
  #isBusy = false;
  #hasBegun = false;

  constructor(loop: ClosedLoop, { port, isTls = false, newProtocol }: LoopOptions) {
    this.#loop = loop;
    const protocol = newProtocol();
    this.#protocol = protocol;
    const onread = {
      buffer: Buffer.allocUnsafe(READ_BYTES),
      callback: (bytes: number, buffer: Uint8Array) => {
        this.#read(buffer as Buffer, bytes);
        return true;
      },
    };
    const to = { port, host: '127.0.0.1', noDelay: true, onread };
    this.#socket = isTls ? connectTls({ ...to, rejectUnauthorized: false }) : connect(to);
    this.#socket.on(isTls ? 'secureConnect' : 'connect', () => {
      if (protocol.greeting.length > 0) this.#socket.write(protocol.greeting);
      this.#send();
    });
    this.#socket.on('error', (error) => loop.fail(error));
    this.#socket.on('close', () => loop.closed(this.#isBusy));
  }

  end(): void {
    this.#socket.destroy();
  }

  /** Starts the loop. */
  begin(): void {
    this.#hasBegun = true;
    this.#next();
  }

  #send(): void {
    this.#isBusy = true;
    this.#sentAt = performance.now();
    this.#socket.write(this.#protocol.request);
  }

  #next(): void {
    if (this.#loop.isEnding) this.end();
    else this.#send();
  }

  #read(buffer: Buffer, bytes: number): void {
    const part = buffer.subarray(0, bytes);
    const all = this.#partial === null ? part : Buffer.concat([this.#partial, part]);
    let end: number;
    try {
      end = this.#protocol.responseEnd(all, 0, all.length);
    } catch (error) {
      this.#loop.fail(error as Error);
      return;
    }
    if (end < 0) {
      this.#partial = this.#partial === null ? Buffer.from(part) : all;
      return;
    }
    this.#partial = null;
    this.#isBusy = false;
    if (end !== all.length) {
      this.#loop.fail(new Error('unexpected bytes after the response'));
      return;
    }
    const ms = performance.now() - this.#sentAt;
    this.#loop.recordLatency(ms);
    if (!this.#hasBegun) this.#loop.connectionReady();
    else this.#next();
  }
}

export class ClosedLoop {
  readonly #options: LoopOptions;
  readonly #clients: Client[] = [];
  #latencies: Latencies | null = null;
  #ready = 0;
  #closed = 0;
  #onStarted!: () => void;
  #onFinished!: (error: Error | null) => void;
  /** Whether the loop has stopped sending requests. */
  isEnding = false;
  /** Resolves when all connections send requests. */
  readonly started: Promise<void>;
  /** Resolves when all connections are closed; rejects at the first failure. */
  readonly finished: Promise<void>;

  constructor(options: LoopOptions) {
    this.#options = options;
    this.started = new Promise((resolve) => {
      this.#onStarted = resolve;
    });
    this.finished = new Promise((resolve, reject) => {
      this.#onFinished = (error) => (error === null ? resolve() : reject(error));
    });
    for (let i = 0; i < CONNECTING_MAX; i += 1) this.#connectOne();
  }

  /** Sets where latencies are recorded; null stops recording. */
  recordIn(latencies: Latencies | null): void {
    this.#latencies = latencies;
  }

  /** Stops sending requests. `finished` resolves when all responses have arrived. */
  end(): void {
    this.isEnding = true;
  }

  recordLatency(ms: number): void {
    this.#latencies?.add(ms);
  }

  /** Called when a connection has received its first response. */
  connectionReady(): void {
    this.#ready += 1;
    if (this.#ready < this.#options.connections) {
      this.#connectOne();
      return;
    }
    for (const client of this.#clients) client.begin();
    this.#onStarted();
  }

  closed(wasBusy: boolean): void {
    this.#closed += 1;
    if (wasBusy) this.fail(new Error('the server closed a connection'));
    if (this.#closed === this.#clients.length) this.#onFinished(null);
  }

  fail(error: Error): void {
    this.isEnding = true;
    this.#onFinished(error);
    for (const client of this.#clients) client.end();
  }

  #connectOne(): void {
    if (this.isEnding || this.#clients.length === this.#options.connections) return;
    this.#clients.push(new Client(this, this.#options));
  }
}
