/**
 * Allocates ports for nodes whose address must be known before they listen, or survive a restart.
 * No other launcher gets the same ports, and they are outside the ephemeral range, so an
 * outgoing connection cannot take one while its node is down.
 */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

/** The range ends below 32768, where Linux's ephemeral ports start. */
const FIRST = 11_000;
const BLOCK_SIZE = 50;
const BLOCKS = 400;
/** How many random blocks are tried before the search fails. */
const ATTEMPTS_MAX = 10 * BLOCKS;
const NO_PORTS = `cannot listen on 127.0.0.1 at any port from ${FIRST} to ${FIRST + BLOCK_SIZE * BLOCKS - 1}`;

/** Consecutive ports that no other launcher gets until `release` is called, or this process exits. */
export interface ReservedPorts {
  readonly first: number;
  release(): void;
}

/** One process's allocator. It keeps its blocks until the process exits. */
export class Ports {
  #next = 0;
  #end = 0;
  #taking: Promise<void> | undefined;

  /** Returns the first of `count` (fewer than 50) consecutive free ports. They are never reused. */
  async take(count: number): Promise<number> {
    for (;;) {
      const first = this.#next;
      if (first + count > this.#end) {
        // Concurrent calls wait for the same block.
        this.#taking ??= this.#takeBlock();
        await this.#taking;
        continue;
      }
      this.#next += count;
      if (await areFree(first, count)) return first;
    }
  }

  async #takeBlock(): Promise<void> {
    const { first } = await reserveBlock();
    this.#next = first;
    this.#end = first + BLOCK_SIZE - 1;
    this.#taking = undefined;
  }
}

const ports = new Ports();

/** A free port that no other launcher gets. */
export function freePort(): Promise<number> {
  return ports.take(1);
}

/** The first of `count` (fewer than 50) consecutive free ports that no other launcher gets. */
export function freePorts(count: number): Promise<number> {
  return ports.take(count);
}

/** Reserves `count` (fewer than 50) consecutive free ports, in a block of their own. */
export async function reservePorts(count: number): Promise<ReservedPorts> {
  for (let attempt = 0; attempt < BLOCKS; attempt += 1) {
    const block = await reserveBlock();
    // A random offset makes it unlikely that a client left over from an earlier test reaches these ports.
    const first = block.first + randomInt(BLOCK_SIZE - count);
    if (await areFree(first, count)) return { ...block, first };
    block.release();
  }
  throw new Error(NO_PORTS);
}

/** Reserves all ports of a block but its first, by listening on that one. */
async function reserveBlock(): Promise<ReservedPorts> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
    // Not `Math.random`, which a test may have replaced with a constant.
    const port = FIRST + BLOCK_SIZE * randomInt(BLOCKS);
    const owner = await listenAt(port);
    if (owner === null) continue;
    owner.on('connection', (socket) => socket.destroy()).unref();
    return { first: port + 1, release: () => owner.close() };
  }
  throw new Error(NO_PORTS);
}

async function areFree(first: number, count: number): Promise<boolean> {
  const ports = Array.from({ length: count }, (_, index) => first + index);
  return (await Promise.all(ports.map(isFree))).every((free) => free);
}

async function isFree(port: number): Promise<boolean> {
  const server = await listenAt(port);
  server?.close();
  return server !== null;
}

/** Listens on this port of 127.0.0.1; null if it is in use. */
export async function listenAt(port: number): Promise<Server | null> {
  const server = createServer().listen(port, '127.0.0.1');
  return once(server, 'listening').then(
    () => server,
    () => null,
  );
}
