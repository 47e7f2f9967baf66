/**
 * Collects entries into batches that never end inside an atomic append. Nodes do not report where an append
 * ends, but its entries share their time, and a committed read never ends inside an append that has a key.
 */
import type { Entry } from '../responses.ts';

const BATCH_CHARACTERS_MAX = 16_000_000;
/** Far above any append. Entries also share a time after the master's clock was set back, until it catches up. */
const GROUP_ENTRIES_MAX = 50_000;
const GROUP_CHARACTERS_MAX = 256_000_000;

/** A batch is a list of groups. Each group has the entries of one time, and only the last may lack a part of an append. */
export class Batcher<Item extends Entry> {
  readonly #max: number;
  readonly #onSplit: (seq: number) => void;
  #groups: Item[][] = [];
  #count = 0;
  #characters = 0;

  /**
   * @param max a batch ends with the group in which it reaches this many entries
   * @param onSplit called with the seq after which a group is split, because it is too large
   */
  constructor(max: number, onSplit: (seq: number) => void) {
    this.#max = max;
    this.#onSplit = onSplit;
  }

  /** Returns the previous batch if this entry begins a new one, and otherwise null. */
  add(entry: Item): Item[][] | null {
    const group = this.#groups.at(-1) ?? [];
    const last = group.at(-1);
    const isSameTime = last !== undefined && last.time === entry.time;
    const isFull = isSameTime
      ? group.length >= GROUP_ENTRIES_MAX || this.#characters >= GROUP_CHARACTERS_MAX
      : this.#count >= this.#max || this.#characters >= BATCH_CHARACTERS_MAX;
    if (isFull && isSameTime) this.#onSplit(last.seq);
    const full = isFull ? this.take() : null;
    if (isSameTime && !isFull) group.push(entry);
    else this.#groups.push([entry]);
    this.#count += 1;
    this.#characters += entry.message.length;
    return full;
  }

  /** Removes and returns the current batch. */
  take(): Item[][] {
    const groups = this.#groups;
    this.#groups = [];
    this.#count = 0;
    this.#characters = 0;
    return groups;
  }
}
