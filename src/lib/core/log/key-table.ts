/** A hash table of a fixed size: it leads from the hash of a key to the runs that may have that key. */

/** A table has at least so many slots, and one with fewer than the second number is replaced when it is full. */
const [SLOTS_MIN, SLOTS_KEPT] = [2 ** 5, 2 ** 13];
/** A table is full when this share of its slots is taken. */
const SHARE_TAKEN = 3 / 4;

export class KeyTable {
  /** The number of the first run here. */
  first: number;
  /**
   * The low bits of a hash name the slot of its run, or the one from which on the first free one was taken. The low bits
   * of a slot, as many, count the runs from 1 on; the others are those of the hash. A free slot is 0.
   *
   * Probing is quadratic (steps of 1, 2, 3, ..., which visit every slot): up to 16 UUIDs share a hash, and with linear
   * probing they would form long clusters that slow down all lookups.
   */
  readonly #slots: Uint32Array;

  /** A table with room for so many runs at least. */
  constructor(first: number, runs: number) {
    this.first = first;
    const slots = 2 ** Math.ceil(Math.log2(runs / SHARE_TAKEN));
    this.#slots = new Uint32Array(Math.max(SLOTS_MIN, slots));
  }

  /** Whether all its runs are hashed again in no time. */
  get isSmall(): boolean {
    return this.#slots.length < SLOTS_KEPT;
  }

  /** Whether there is room for the runs up to the one before `end`. */
  hasRoom(end: number): boolean {
    return end - this.first <= this.#slots.length * SHARE_TAKEN;
  }

  add(run: number, hash: number): void {
    const slots = this.#slots;
    const low = slots.length - 1;
    let at = hash & low;
    for (let step = 1; slots[at] !== 0; step += 1) at = (at + step) & low;
    slots[at] = (hash & ~low) | (run - this.first + 1);
  }

  /** The first run that `isWanted`, of those with this hash and a few others. */
  find(hash: number, isWanted: (run: number) => boolean): number | undefined {
    const slots = this.#slots;
    const low = slots.length - 1;
    for (let at = hash & low, step = 1; slots[at] !== 0; at = (at + step) & low, step += 1) {
      const slot = slots[at] as number;
      const run = this.first + (slot & low) - 1;
      if (((slot ^ hash) & ~low) === 0 && isWanted(run)) return run;
    }
    return undefined;
  }

  /** Forgets the runs from `end` on. They came last, so no run that stays had to give way to one of them. */
  truncate(end: number): void {
    const slots = this.#slots;
    const low = slots.length - 1;
    for (let at = 0; at <= low; at += 1) {
      if (((slots[at] as number) & low) > end - this.first) slots[at] = 0;
    }
  }
}
