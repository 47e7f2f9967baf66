/**
 * Allocates ports for nodes whose address must be known before they listen, or survive a restart.
 * No other launcher gets the same ports, and they are outside the ephemeral range, so an
 * outgoing connection cannot take one while its node is down.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

/** The range ends below 32768, where Linux's ephemeral ports start. */
const FIRST = 11_000;
const BLOCK_SIZE = 50;
const BLOCKS = 400;

/** One process's allocator. It reserves a block of ports by listening on the block's first port. */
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
      const ports = Array.from({ length: count }, (_, index) => first + index);
      const areFree = await Promise.all(ports.map(isFree));
      if (areFree.every((free) => free)) return first;
    }
  }

  async #takeBlock(): Promise<void> {
    for (;;) {
      const first = FIRST + BLOCK_SIZE * Math.floor(Math.random() * BLOCKS);
      const owner = await listenAt(first);
      if (owner === null) continue;
      owner.unref();
      this.#next = first + 1;
      this.#end = first + BLOCK_SIZE;
      this.#taking = undefined;
      return;
    }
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

async function isFree(port: number): Promise<boolean> {
  const server = await listenAt(port);
  server?.close();
  return server !== null;
}

/** Listens on the port; null if it is in use. */
async function listenAt(port: number): Promise<Server | null> {
  const server = createServer().listen(port, '127.0.0.1');
  return once(server, 'listening').then(
    () => server,
    () => null,
  );
}
