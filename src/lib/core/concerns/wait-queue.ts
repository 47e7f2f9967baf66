/**
 * Waiters in ascending order of their seq or their deadline; equal ones in order of arrival. A waiter whose wait is over
 * keeps its place until half of the places are such, so that clients that leave do not move all others each time.
 */

interface Waiting {
  readonly isOver?: true;
}

export class WaitQueue<Waiter extends Waiting> {
  /** How many wait. */
  size = 0;
  /** Unless nobody waits, the one at `#start` and the last one do. */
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

  /** Those who wait and whose number is at most `limit`, in order. */
  upTo(limit = Number.POSITIVE_INFINITY): Waiter[] {
    return this.#places.slice(this.#start, this.#behind(limit)).filter(isWaiting);
  }

  /** The wait of one of them is over. */
  oneLeft(): void {
    this.size -= 1;
    if (this.#places.length > 2 * this.size) {
      this.#places = this.#places.filter(isWaiting);
      this.#start = 0;
    }
    while (this.first?.isOver) this.#start += 1;
    while (this.last?.isOver) this.#places.pop();
  }

  /** Binary search for the first place whose number is above `limit`. It begins at the end, where most waiters belong. */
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
