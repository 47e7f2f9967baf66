/**
 * Finds expired streams without visiting the others: a min-heap by expiry time. A use only moves
 * a stream's expiry later, so its entry is corrected when it reaches the top, and not on every use.
 */
import { DueQueue } from '../server/core/due-queue.ts';
import { expiryTime, type Stream } from './stream.ts';

/** Deleted streams are removed when the queue has this many entries more than twice the number of streams. */
const SPARE_ENTRIES = 64;

export class ExpiryQueue {
  readonly #streams: ReadonlyMap<string, Stream>;
  /** Has paths, so that a deleted stream is not kept in memory. */
  readonly #queue = new DueQueue<string>(() => 0);

  constructor(streams: ReadonlyMap<string, Stream>) {
    this.#streams = streams;
    for (const stream of streams.values()) this.#schedule(stream);
  }

  /** Call it after the stream was added to the map, and after its idle timeout has changed. */
  add(stream: Stream): void {
    this.#schedule(stream);
    if (this.#queue.size <= 2 * this.#streams.size + SPARE_ENTRIES) return;
    for (const path of this.#queue.list()) if (!this.#streams.has(path)) this.#queue.delete(path);
  }

  /** A stream that has expired at time `now`; null if there is none. */
  firstExpired(now: number): Stream | null {
    for (;;) {
      const path = this.#queue.takeDue(now);
      if (path === undefined) return null;
      const stream = this.#streams.get(path);
      if (stream === undefined) continue;
      this.#schedule(stream);
      if (expiryTime(stream) <= now) return stream;
    }
  }

  #schedule(stream: Stream): void {
    const at = expiryTime(stream);
    if (at !== Number.POSITIVE_INFINITY) this.#queue.set(stream.path, at);
  }
}
