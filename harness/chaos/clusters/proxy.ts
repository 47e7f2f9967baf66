/**
 * A TCP proxy that injects network faults between two nodes. A fault applies to existing and new
 * connections. `heal` ends it and closes those connections, because a stream that has lost bytes
 * must not continue.
 *
 * TCP without TLS does not protect integrity: a flipped bit could turn one valid frame into
 * another, which no protocol above it could detect. So corruption uses bytes that are never valid
 * UTF-8 (0xff, 0xfe), and the affected data is neither valid JSON nor valid HTTP. A member relays the
 * response to a forwarded request without parsing it, so the client would get the garbage, or a 400.
 * A connection with forwarded requests is therefore closed instead of corrupted.
 */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';
import { FORWARDED } from '../../../src/lib/server/wire/forwarded.ts';
import type { Dice } from '../../server/support.ts';
import { freePort } from '../../support/nodes/port.ts';

/** The faults that the proxy can inject. */
export const LINK_FAULTS = [
  'delay',
  'cut',
  'half-open',
  'drip',
  'reset',
  'garbage',
  'one-way-there',
  'one-way-back',
] as const;
export type LinkFault = (typeof LINK_FAULTS)[number];

/** Fault parameters. Each fault uses only its own field. */
export interface Strength {
  /** `delay`: the added latency in each direction, in ms. */
  readonly delayMs: number;
  /** `drip`: bytes forwarded per `DRIP_INTERVAL_MS`. */
  readonly dripBytes: number;
  /** `garbage`: the fraction of chunks that are corrupted, 0..1. */
  readonly garbageRate: number;
}

const DEFAULT_STRENGTH: Strength = { delayMs: 200, dripBytes: 3, garbageRate: 0.5 };
const DRIP_INTERVAL_MS = 5;

/** Random fault parameters. */
export function randomStrength(dice: Dice): Strength {
  return {
    delayMs: dice.integer(50, 1200),
    dripBytes: dice.integer(1, 40),
    garbageRate: dice.pick([0.05, 0.3, 1]),
  };
}

/** Invalid UTF-8 in any context. */
const GARBAGE = Buffer.from([0xff, 0xfe, 0xff, 0xff]);

type Direction = 'there' | 'back';

/** One connection: the accepted socket and the one towards the target. */
type Pair = readonly [near: Socket, far: Socket];

export class FaultyProxy {
  port = 0;
  #targetPort: number;
  readonly #random: () => number;
  readonly #pairs = new Set<Pair>();
  /** Both sockets of each connection that has carried a forwarded request. */
  readonly #forwarding = new WeakSet<Socket>();
  readonly #server: Server;
  #fault: LinkFault | null = null;
  #strength = DEFAULT_STRENGTH;

  /** @param random decides which chunks are corrupted, and how */
  constructor(targetPort: number, random: () => number = seededRandom(1)) {
    this.#targetPort = targetPort;
    this.#random = random;
    this.#server = createServer({ allowHalfOpen: true }, (socket) => this.#accept(socket));
  }

  async listen(): Promise<this> {
    this.port ||= await freePort();
    if (!this.#server.listening)
      await once(this.#server.listen(this.port, '127.0.0.1'), 'listening');
    return this;
  }

  /** Refuses connections until the next `listen`, like a host whose process has exited. */
  refuseConnections(): void {
    this.#server.close();
  }

  /** The number of open connections. */
  get connections(): number {
    return this.#pairs.size;
  }

  /**
   * Sends new connections to another port, as when an address is reassigned to another machine.
   * Existing connections are not affected.
   */
  retarget(port: number): void {
    this.#targetPort = port;
  }

  /** Injects a fault, replacing the current one. */
  inject(fault: LinkFault, strength: Partial<Strength> = {}): void {
    this.#fault = fault;
    this.#strength = { ...DEFAULT_STRENGTH, ...strength };
    if (fault === 'cut' || fault === 'reset') for (const pair of this.#pairs) this.#end(...pair);
  }

  /** Ends the fault and closes the affected connections. */
  heal(): void {
    if (this.#fault === null) return;
    for (const pair of this.#pairs) this.#end(...pair);
    this.#fault = null;
  }

  async close(): Promise<void> {
    for (const pair of this.#pairs) this.#end(...pair);
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #accept(near: Socket): void {
    near.on('error', () => {});
    if (this.#fault === 'cut' || this.#fault === 'reset') {
      this.#end(near);
      return;
    }
    const far = connect({ port: this.#targetPort, host: '127.0.0.1', allowHalfOpen: true });
    far.on('error', () => reset(near));
    const pair: Pair = [near, far];
    this.#pairs.add(pair);
    this.#pipe(near, far, 'there');
    this.#pipe(far, near, 'back');
    const end = () => {
      this.#pairs.delete(pair);
      near.destroy();
      far.destroy();
    };
    near.once('close', end);
    far.once('close', end);
  }

  /** Forwards the bytes of one direction, in order. */
  #pipe(from: Socket, to: Socket, direction: Direction): void {
    let queue = Promise.resolve();
    let waiting = 0;
    const enqueue = (work: () => void | Promise<void>) => {
      waiting += 1;
      if (waiting > 64) from.pause();
      queue = queue.then(work).finally(() => {
        waiting -= 1;
        if (waiting <= 64 && !from.destroyed) from.resume();
      });
    };
    from.on('data', (chunk: Buffer) => {
      const arrivedAt = performance.now();
      if (direction === 'there' && chunk.includes(FORWARDED)) this.#forwarding.add(from).add(to);
      enqueue(() => this.#forward(chunk, arrivedAt, to, direction));
    });
    const forwardEnd = () => {
      if (!this.#drops(direction) && !to.destroyed) to.end();
    };
    from.on('end', () => enqueue(forwardEnd));
  }

  /** Forwards one chunk, applying the current fault. */
  async #forward(
    chunk: Buffer,
    arrivedAt: number,
    to: Socket,
    direction: Direction,
  ): Promise<void> {
    if (this.#drops(direction)) return;
    if (this.#fault === 'delay') {
      await sleep(Math.max(0, arrivedAt + this.#strength.delayMs - performance.now()));
    }
    if (this.#fault === 'drip') {
      await this.#drip(chunk, to);
    } else if (!to.destroyed) {
      const isCorrupted = this.#fault === 'garbage' && this.#random() < this.#strength.garbageRate;
      if (isCorrupted && this.#forwarding.has(to)) this.#end(to);
      else await write(to, isCorrupted ? this.#corrupt(chunk) : chunk);
    }
  }

  #drops(direction: Direction): boolean {
    const fault = this.#fault;
    if (fault === 'half-open') return true;
    return direction === 'there' ? fault === 'one-way-back' : fault === 'one-way-there';
  }

  async #drip(chunk: Buffer, to: Socket): Promise<void> {
    let sent = 0;
    while (sent < chunk.length && !to.destroyed) {
      const isOver = this.#fault !== 'drip';
      const end = isOver ? chunk.length : sent + this.#strength.dripBytes;
      await write(to, chunk.subarray(sent, end));
      sent = end;
      if (sent < chunk.length) await sleep(DRIP_INTERVAL_MS);
    }
  }

  /** Inserts garbage into the chunk, or overwrites part of it, at a random position. */
  #corrupt(chunk: Buffer): Buffer {
    const at = Math.floor(this.#random() * chunk.length);
    const skipped = this.#random() < 0.5 ? 0 : GARBAGE.length;
    return Buffer.concat([chunk.subarray(0, at), GARBAGE, chunk.subarray(at + skipped)]);
  }

  #end(...sockets: Socket[]): void {
    for (const socket of sockets) {
      if (this.#fault === 'reset') reset(socket);
      else socket.destroy();
    }
  }
}

/**
 * Resets a connection. A half-closed socket is destroyed instead: libuv cannot reset a socket that
 * is shutting down, Node then never closes it, and the process spins forever instead of exiting.
 */
export function reset(socket: Socket): void {
  if (socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}

/** Writes with backpressure: resolves when the socket has drained or closed. */
function write(to: Socket, bytes: Buffer): void | Promise<void> {
  if (to.write(bytes) || to.destroyed) return;
  return new Promise((resolve) => {
    const done = () => {
      to.removeListener('drain', done).removeListener('close', done);
      resolve();
    };
    to.on('drain', done).on('close', done);
  });
}
