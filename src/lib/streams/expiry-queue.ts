/**
 * Finds expired streams without visiting the others: a min-heap by expiry time. A stream's expiry
 * only moves later, so its entry is corrected when it reaches the top, and not on every use.
 */
import { expiryTime, type Stream } from './stream.ts';

/** Refers to a stream by path, so that a deleted stream is not kept in memory. */
interface Entry {
  readonly at: number;
  readonly path: string;
}

/** The heap is rebuilt when it has this many entries more than twice the number of streams. */
const SPARE_ENTRIES = 64;

export class ExpiryQueue {
  readonly #streams: ReadonlyMap<string, Stream>;
  #heap: Entry[] = [];

  constructor(streams: ReadonlyMap<string, Stream>) {
    this.#streams = streams;
    this.#rebuild();
  }

  /** Call it after the stream was added to the map. */
  add(stream: Stream): void {
    if (this.#heap.length > 2 * this.#streams.size + SPARE_ENTRIES) this.#rebuild();
    else this.#push(stream);
  }

  /** A stream that has expired at time `now`; null if there is none. */
  firstExpired(now: number): Stream | null {
    for (let top = this.#heap[0]; top !== undefined && top.at <= now; top = this.#heap[0]) {
      const stream = this.#streams.get(top.path);
      if (stream !== undefined && expiryTime(stream) <= now) return stream;
      this.#pop();
      if (stream !== undefined) this.#push(stream);
    }
    return null;
  }

  #rebuild(): void {
    this.#heap = [];
    for (const stream of this.#streams.values()) this.#push(stream);
  }

  #push(stream: Stream): void {
    const heap = this.#heap;
    const at = expiryTime(stream);
    if (at === Number.POSITIVE_INFINITY) return;
    let index = heap.length;
    while (index > 0) {
      const parent = (index - 1) >> 1;
      if (this.#timeAt(parent) <= at) break;
      heap[index] = heap[parent] as Entry;
      index = parent;
    }
    heap[index] = { at, path: stream.path };
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop() as Entry;
    if (heap.length === 0) return;
    let index = 0;
    for (;;) {
      const left = 2 * index + 1;
      const child = this.#timeAt(left + 1) < this.#timeAt(left) ? left + 1 : left;
      if (this.#timeAt(child) >= last.at) break;
      heap[index] = heap[child] as Entry;
      index = child;
    }
    heap[index] = last;
  }

  #timeAt(index: number): number {
    return this.#heap[index]?.at ?? Number.POSITIVE_INFINITY;
  }
}
