/** Shared test helpers: seeded random values, and a log's messages as strings. */
import type { Log } from '../../src/lib/server/core/log/log.ts';
import type { HeartbeatRequest, Prepare } from '../../src/lib/server/core/rpc.ts';
import { seededRandom } from '../../src/lib/server/runtime/random.ts';
import { isWhole } from '../support/depth.ts';

/** Characters of one to four UTF-8 bytes, and characters that JSON escapes. */
const ALPHABET = ['a', 'b', ' ', '"', '\\', '\n', '\u0001', 'é', 'ß', '€', '漢', '😀', ','];

/** A deterministic random generator: its values depend only on the seed. */
export class Dice {
  readonly #random: () => number;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
  }

  /** An integer from `min` to `max`, inclusive. */
  integer(min: number, max: number): number {
    return min + Math.floor(this.#random() * (max - min + 1));
  }

  chance(probability: number): boolean {
    return this.#random() < probability;
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.integer(0, items.length - 1)] as Item;
  }

  /** A string of at most `lengthMax` characters, each of one to four bytes. */
  text(lengthMax: number): string {
    return this.list(this.integer(0, lengthMax), () => this.pick(ALPHABET)).join('');
  }

  list<Item>(count: number, make: () => Item): Item[] {
    return Array.from({ length: count }, make);
  }
}

/** The seeds 1..count. `make test` uses only the first twentieth of them. */
export function seeds(count: number): number[] {
  const length = isWhole ? count : Math.ceil(count / 20);
  return Array.from({ length }, (_, index) => index + 1);
}

export function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
}

/** The messages of a log, decoded. */
export function messagesOf(log: Log): string[] {
  return JSON.parse(`[${log.slices(log.start, log.length).map(textOf).join('')}]`) as string[];
}

/** A heartbeat request with this prepare, addressed to any incarnation. */
export function preparing(prepare: Prepare): HeartbeatRequest {
  return { prepare, bootId: null, completeFrom: null, committed: 0 };
}
