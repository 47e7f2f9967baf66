/**
 * A queue of waiters sorted by seq or deadline, with ties in arrival order. Deletion is lazy: a
 * finished waiter keeps its slot until more than half of the slots are finished, so a disconnecting
 * client does not shift all the others.
 */
import { firstWhere } from '../binary-search.ts';

interface Waiting {
  readonly isOver?: true;
}

export class WaitQueue<Waiter extends Waiting> {
  /** The number of active waiters. */
  size = 0;
  /** Invariant: unless the queue is empty, the waiter at `#start` and the last one are active. */
  #slots: Waiter[] = [];
  #start = 0;
  readonly #sortKey: (waiter: Waiter) => number;

  constructor(sortKey: (waiter: Waiter) => number) {
    this.#sortKey = sortKey;
  }

  get first(): Waiter | undefined {
    return this.#slots[this.#start];
  }

  insert(waiter: Waiter): void {
    const index = this.#upperBound(this.#sortKey(waiter));
    if (index === this.#slots.length) this.#slots.push(waiter);
    else this.#slots.splice(index, 0, waiter);
    this.size += 1;
  }

  /** The active waiters whose sort key is at most `limit`, in order. */
  upTo(limit = Number.POSITIVE_INFINITY): Waiter[] {
    return this.#slots.slice(this.#start, this.#upperBound(limit)).filter(isWaiting);
  }

  /** The last active waiters, at most `count`, in order. */
  last(count: number): Waiter[] {
    const waiters: Waiter[] = [];
    for (let slot = this.#slots.length - 1; slot >= 0 && waiters.length < count; slot -= 1) {
      const waiter = this.#slots[slot] as Waiter;
      if (isWaiting(waiter)) waiters.push(waiter);
    }
    return waiters.reverse();
  }

  /** Call after setting `isOver` on a waiter in this queue. */
  noteRemoval(): void {
    this.size -= 1;
    if (this.#slots.length > 2 * this.size) {
      this.#slots = this.#slots.filter(isWaiting);
      this.#start = 0;
    }
    while (this.first?.isOver) this.#start += 1;
    while (this.#slots.at(-1)?.isOver) this.#slots.pop();
  }

  /** The first slot whose sort key exceeds `limit`. */
  #upperBound(limit: number): number {
    const last = this.#slots.length - 1;
    // Most waiters belong at the end.
    if (last < 0 || !this.#isBeyond(last, limit)) return last + 1;
    return firstWhere(this.#start, last, (index) => this.#isBeyond(index, limit));
  }

  #isBeyond(index: number, limit: number): boolean {
    return this.#sortKey(this.#slots[index] as Waiter) > limit;
  }
}

function isWaiting({ isOver }: Waiting): boolean {
  return !isOver;
}
