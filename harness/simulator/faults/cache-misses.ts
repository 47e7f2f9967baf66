/**
 * Cache misses: in some simulations disks seal tiny segments, so that most entries are cold and a
 * master must prefetch them before it sends them.
 */
import { seededRandom } from '../../../src/lib/server/runtime/random.ts';
import { SimColdLog } from '../world/sim-cold-log.ts';

/**
 * The seeds with cache misses, modulo 13. Keep these remainders: a prefetch changes the order of all
 * later events, and some seeds depend on that order. They are the regression seeds, the mutants'
 * seeds, and seed 29, which reaches the rare state `old-master-wakes` in `seeds.slow.ts`.
 */
const REMAINDERS = [1, 4, 9, 10];

export class CacheMisses {
  /** Separate from the world's generator. */
  readonly #random: () => number;
  readonly #isEnabled: boolean;

  constructor(seed: number) {
    this.#random = seededRandom(seed + 8_000_009);
    this.#isEnabled = REMAINDERS.includes(seed % 13);
  }

  /** The cold log of a new incarnation; undefined if all entries stay in memory. */
  newColdLog(): SimColdLog | undefined {
    return this.#isEnabled ? new SimColdLog(this.#upTo(12), this.#upTo(5)) : undefined;
  }

  /** How long a prefetch takes, in ms. */
  prefetchMs(): number {
    return this.#random() * (this.#random() < 0.1 ? 300 : 10);
  }

  /** How many entries a prefetch loads. They may end inside a block or a keyed append. */
  prefetchEntries(): number {
    return this.#upTo(16);
  }

  #upTo(max: number): number {
    return 1 + Math.floor(this.#random() * max);
  }
}
