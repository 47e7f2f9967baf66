/** The open messages that wait for a time: a binary min-heap, ordered by due time and then by seq. */
import type { OpenMessage } from './state.ts';

interface Slot {
  readonly message: OpenMessage;
  readonly dueAt: number;
  index: number;
}

function isBefore(a: Slot, b: Slot): boolean {
  return (a.dueAt - b.dueAt || a.message.seq - b.message.seq) < 0;
}

export class DueQueue {
  readonly #heap: Slot[] = [];
  readonly #slots = new Map<OpenMessage, Slot>();

  /** The earliest due time; Infinity if the queue is empty. */
  get nextDueAt(): number {
    return this.#heap[0]?.dueAt ?? Number.POSITIVE_INFINITY;
  }

  /** All messages, in no particular order. */
  list(): OpenMessage[] {
    return [...this.#slots.keys()];
  }

  /** Adds a message, or changes its due time. */
  set(message: OpenMessage, dueAt: number): void {
    this.delete(message);
    const slot = { message, dueAt, index: this.#heap.length };
    this.#slots.set(message, slot);
    this.#heap.push(slot);
    this.#sift(slot);
  }

  delete(message: OpenMessage): void {
    const slot = this.#slots.get(message);
    if (slot === undefined) return;
    this.#slots.delete(message);
    const last = this.#heap.pop() as Slot;
    if (last === slot) return;
    last.index = slot.index;
    this.#heap[last.index] = last;
    this.#sift(last);
  }

  /** Removes and returns the first message if it is due at `time`. */
  takeDue(time: number): OpenMessage | undefined {
    if (this.nextDueAt > time) return undefined;
    const { message } = this.#heap[0] as Slot;
    this.delete(message);
    return message;
  }

  /** Moves a slot up or down to its place. */
  #sift(slot: Slot): void {
    const heap = this.#heap;
    while (slot.index > 0) {
      const parent = heap[(slot.index - 1) >> 1] as Slot;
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

  #swap(a: Slot, b: Slot): void {
    [a.index, b.index] = [b.index, a.index];
    this.#heap[a.index] = a;
    this.#heap[b.index] = b;
  }
}
