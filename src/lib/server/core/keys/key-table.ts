/**
 * A fixed-size open-addressing hash table that maps the hash of a key to the runs that may have
 * that key.
 */

/** The minimum table size. */
const SLOTS_MIN = 2 ** 5;
/** From this size on, a full table is kept instead of rehashed. */
const REHASH_SLOTS_LIMIT = 2 ** 13;
/** A table is full at this load factor. */
const LOAD_FACTOR_MAX = 3 / 4;

export class KeyTable {
  /** The number of the first run in this table. */
  first: number;
  /**
   * The low bits of a hash select the slot where probing starts. A slot stores the run number (from
   * 1, relative to `first`) in the same low bits, and the high bits of the hash in the rest. A free
   * slot is 0.
   *
   * Probing is quadratic (steps of 1, 2, 3, ..., which visit every slot): up to 16 UUIDs share a
   * hash, and with linear probing they would form long clusters that slow down all lookups.
   */
  readonly #slots: Uint32Array;

  /** Creates a table with capacity for at least `runs` runs. */
  constructor(first: number, runs: number) {
    this.first = first;
    const slots = 2 ** Math.ceil(Math.log2(runs / LOAD_FACTOR_MAX));
    this.#slots = new Uint32Array(Math.max(SLOTS_MIN, slots));
  }

  /** Whether the table is small enough to rehash without a noticeable pause. */
  get isSmall(): boolean {
    return this.#slots.length < REHASH_SLOTS_LIMIT;
  }

  /** Whether the table has capacity for all runs before `end`. */
  hasRoom(end: number): boolean {
    return end - this.first <= this.#slots.length * LOAD_FACTOR_MAX;
  }

  add(run: number, hash: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let at = hash & mask;
    for (let step = 1; slots[at] !== 0; step += 1) at = (at + step) & mask;
    slots[at] = (hash & ~mask) | (run - this.first + 1);
  }

  /**
   * The first run with this hash that satisfies `isMatch`. The predicate may also be called for
   * runs with other hashes.
   */
  find(hash: number, isMatch: (run: number) => boolean): number | undefined {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let at = hash & mask, step = 1; slots[at] !== 0; at = (at + step) & mask, step += 1) {
      const slot = slots[at] as number;
      const run = this.first + (slot & mask) - 1;
      if (((slot ^ hash) & ~mask) === 0 && isMatch(run)) return run;
    }
    return undefined;
  }

  /**
   * Removes the runs from `end` on. They were inserted last, so no remaining run's probe sequence
   * passes through their slots.
   */
  truncate(end: number): void {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let at = 0; at <= mask; at += 1) {
      if (((slots[at] as number) & mask) > end - this.first) slots[at] = 0;
    }
  }
}
