/**
 * The data structures of the search. They use typed arrays, which are outside the JavaScript heap,
 * so that tens of millions of states need no `--max-old-space-size`.
 */

const INITIAL_SLOTS = 1 << 12;
const BLOCK_WORDS = 1 << 18;

/**
 * The visited states, as 64-bit fingerprints in a hash table with linear probing. As in TLC, a
 * collision would hide a state. Among 10 million states its probability is below 1 in 100,000.
 */
export class FingerprintSet {
  /** Two words per slot. Both are 0 in a free slot. */
  #slots = new Int32Array(2 * INITIAL_SLOTS);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Adds the state, and returns whether it is new. */
  add(state: Int32Array): boolean {
    let high = 0x811c9dc5 | 0;
    let low = 0x1234567;
    for (let i = 0; i < state.length; i += 1) {
      const word = state[i] as number;
      high = Math.imul(high ^ word, 0x9e3779b1);
      high ^= high >>> 15;
      low = Math.imul(low ^ word, 0x85ebca6b);
      low ^= low >>> 13;
    }
    if (!this.#insert(high, high === 0 && low === 0 ? 1 : low)) return false;
    this.#size += 1;
    const isHalfFull = 4 * this.#size > this.#slots.length;
    if (isHalfFull) this.#grow();
    return true;
  }

  #insert(high: number, low: number): boolean {
    const slots = this.#slots;
    const mask = slots.length - 1;
    let at = ((high ^ (low >>> 7)) << 1) & mask;
    while (slots[at] !== 0 || slots[at + 1] !== 0) {
      if (slots[at] === high && slots[at + 1] === low) return false;
      at = (at + 2) & mask;
    }
    slots[at] = high;
    slots[at + 1] = low;
    return true;
  }

  #grow(): void {
    const old = this.#slots;
    this.#slots = new Int32Array(2 * old.length);
    for (let at = 0; at < old.length; at += 2) {
      const high = old[at] as number;
      const low = old[at + 1] as number;
      if (high !== 0 || low !== 0) this.#insert(high, low);
    }
  }
}

/** A FIFO queue of states of the same size. It frees each block of states once it is consumed. */
export class StateQueue {
  readonly #blocks: Int32Array[] = [];
  readonly #blockWords: number;
  #readAt = 0;
  #writeAt = 0;

  constructor(stateWords: number) {
    this.#blockWords = BLOCK_WORDS - (BLOCK_WORDS % stateWords);
  }

  push(state: Int32Array): void {
    if (this.#writeAt === 0) this.#blocks.push(new Int32Array(this.#blockWords));
    const block = this.#blocks.at(-1) as Int32Array;
    for (let i = 0; i < state.length; i += 1) block[this.#writeAt + i] = state[i] as number;
    this.#writeAt = (this.#writeAt + state.length) % this.#blockWords;
  }

  /** Moves the oldest state into `state`. The queue must not be empty. */
  shiftInto(state: Int32Array): void {
    const block = this.#blocks[0] as Int32Array;
    for (let i = 0; i < state.length; i += 1) state[i] = block[this.#readAt + i] as number;
    this.#readAt = (this.#readAt + state.length) % this.#blockWords;
    if (this.#readAt === 0) this.#blocks.shift();
  }
}

/** How each state was first reached. States are numbered in that order; 0 is the initial state. */
export class SearchTree {
  /** Two words per state: its parent, and which of the parent's steps leads to it. */
  #edges = new Int32Array(2 * INITIAL_SLOTS);

  record(state: number, parent: number, step: number): void {
    if (2 * state === this.#edges.length) {
      const old = this.#edges;
      this.#edges = new Int32Array(2 * old.length);
      this.#edges.set(old);
    }
    this.#edges[2 * state] = parent;
    this.#edges[2 * state + 1] = step;
  }

  /** The steps from the initial state to this one. */
  pathTo(state: number): number[] {
    const path: number[] = [];
    for (let at = state; at !== 0; at = this.#edges[2 * at] as number) {
      path.unshift(this.#edges[2 * at + 1] as number);
    }
    return path;
  }
}
