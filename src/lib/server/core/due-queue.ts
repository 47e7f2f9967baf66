/** Items that wait for a time or a position: a binary min-heap, ordered by due time and then by rank. */

interface Slot<Item> {
  readonly item: Item;
  readonly dueAt: number;
  readonly rank: number;
  index: number;
}

function isBefore(a: Slot<unknown>, b: Slot<unknown>): boolean {
  return (a.dueAt - b.dueAt || a.rank - b.rank) < 0;
}

export class DueQueue<Item> {
  readonly #heap: Slot<Item>[] = [];
  readonly #slots = new Map<Item, Slot<Item>>();
  readonly #rank: (item: Item) => number;

  /** @param rank orders the items that are due at the same time */
  constructor(rank: (item: Item) => number) {
    this.#rank = rank;
  }

  get size(): number {
    return this.#heap.length;
  }

  /** The earliest due time; Infinity if the queue is empty. */
  get nextDueAt(): number {
    return this.#heap[0]?.dueAt ?? Number.POSITIVE_INFINITY;
  }

  /** The item that is due first. */
  get first(): Item | undefined {
    return this.#heap[0]?.item;
  }

  /** The due time of an item, if it is queued. */
  get(item: Item): number | undefined {
    return this.#slots.get(item)?.dueAt;
  }

  /** All items, in no particular order. */
  list(): Item[] {
    return [...this.#slots.keys()];
  }

  /** Adds an item, or changes its due time. */
  set(item: Item, dueAt: number): void {
    this.delete(item);
    const slot = { item, dueAt, rank: this.#rank(item), index: this.#heap.length };
    this.#slots.set(item, slot);
    this.#heap.push(slot);
    this.#sift(slot);
  }

  delete(item: Item): void {
    const slot = this.#slots.get(item);
    if (slot === undefined) return;
    this.#slots.delete(item);
    const last = this.#heap.pop() as Slot<Item>;
    if (last === slot) return;
    last.index = slot.index;
    this.#heap[last.index] = last;
    this.#sift(last);
  }

  /** Removes and returns the first item if it is due at `time`. */
  takeDue(time: number): Item | undefined {
    if (this.nextDueAt > time) return undefined;
    const { item } = this.#heap[0] as Slot<Item>;
    this.delete(item);
    return item;
  }

  /** Moves a slot up or down to its place. */
  #sift(slot: Slot<Item>): void {
    const heap = this.#heap;
    while (slot.index > 0) {
      const parent = heap[(slot.index - 1) >> 1] as Slot<Item>;
      if (!isBefore(slot, parent)) break;
      this.#swap(slot, parent);
    }
    for (;;) {
      const left = heap[2 * slot.index + 1];
      const right = heap[2 * slot.index + 2];
      const child = left && right && isBefore(right, left) ? right : left;
      if (child === undefined || !isBefore(child, slot)) return;
      this.#swap(slot, child);
    }
  }

  #swap(a: Slot<Item>, b: Slot<Item>): void {
    [a.index, b.index] = [b.index, a.index];
    this.#heap[a.index] = a;
    this.#heap[b.index] = b;
  }
}
