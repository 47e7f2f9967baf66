/**
 * A queue of waiters sorted by seq or deadline, with ties in arrival order. Deletion is lazy: a
 * finished waiter keeps its slot until more than half of the slots are finished, so a disconnecting
 * client does not shift all the others.
 */

interface Waiting {
  readonly isOver?: true;
}

export class WaitQueue<Waiter extends Waiting> {
  /** The number of active waiters. */
  size = 0;
  /** Invariant: unless the queue is empty, the waiter at `#start` and the last one are active. */
  #places: Waiter[] = [];
  #start = 0;
  readonly #orderOf: (waiter: Waiter) => number;

  constructor(orderOf: (waiter: Waiter) => number) {
    this.#orderOf = orderOf;
  }

  get first(): Waiter | undefined {
    return this.#places[this.#start];
  }

  get last(): Waiter | undefined {
    return this.#places.at(-1);
  }

  insert(waiter: Waiter): void {
    const place = this.#behind(this.#orderOf(waiter));
    if (place === this.#places.length) this.#places.push(waiter);
    else this.#places.splice(place, 0, waiter);
    this.size += 1;
  }

  /** The active waiters whose sort key is at most `limit`, in order. */
  upTo(limit = Number.POSITIVE_INFINITY): Waiter[] {
    return this.#places.slice(this.#start, this.#behind(limit)).filter(isWaiting);
  }

  /** Call after setting `isOver` on a waiter in this queue. */
  oneLeft(): void {
    this.size -= 1;
    if (this.#places.length > 2 * this.size) {
      this.#places = this.#places.filter(isWaiting);
      this.#start = 0;
    }
    while (this.first?.isOver) this.#start += 1;
    while (this.last?.isOver) this.#places.pop();
  }

  /**
   * Binary search for the first slot whose sort key exceeds `limit`. Tries the end first, where
   * most waiters belong.
   */
  #behind(limit: number): number {
    let low = this.#start;
    let high = this.#places.length;
    for (let middle = high - 1; low < high; middle = (low + high) >>> 1) {
      if (this.#orderOf(this.#places[middle] as Waiter) <= limit) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function isWaiting({ isOver }: Waiting): boolean {
  return !isOver;
}
