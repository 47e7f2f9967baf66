/** The messages that a worker has fetched but not started, oldest first. */
import type { ResultPreferences } from './result.ts';
import type { Delivery } from './types.ts';

/** The messages of one fetch. */
export interface Fetched {
  readonly messages: readonly Delivery[];
  readonly preferences: ResultPreferences | null;
  /** When the worker processed the response. */
  readonly receivedAt: number;
  /** When their ack timeout may have begun. It is earlier if the event loop was blocked. */
  readonly deliveredAt: number;
}

export class PrefetchQueue {
  readonly #fetched: Fetched[] = [];
  /** The index of the next message in the oldest fetch. */
  #next = 0;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** The fetch of the next message. */
  get oldest(): Fetched | undefined {
    return this.#fetched[0];
  }

  add(fetched: Fetched): void {
    if (fetched.messages.length > 0) this.#fetched.push(fetched);
    this.#size += fetched.messages.length;
  }

  /** Removes and returns the messages that pass the test. */
  remove(test: (entry: Delivery) => boolean): Delivery[] {
    const removed: Delivery[] = [];
    const all = this.#fetched.splice(0);
    let start = this.#next;
    this.#next = 0;
    this.#size = 0;
    for (const fetched of all) {
      const kept: Delivery[] = [];
      for (const entry of fetched.messages.slice(start)) (test(entry) ? removed : kept).push(entry);
      this.add({ ...fetched, messages: kept });
      start = 0;
    }
    return removed;
  }

  /** Removes the next message. The queue must not be empty. */
  shift(): Delivery {
    const { messages } = this.#fetched[0] as Fetched;
    const entry = messages[this.#next++] as Delivery;
    this.#size -= 1;
    if (this.#next === messages.length) {
      this.#fetched.shift();
      this.#next = 0;
    }
    return entry;
  }
}
