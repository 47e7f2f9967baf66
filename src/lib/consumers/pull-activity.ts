/** When the workers of one consumer last pulled, and last took a new match, on the core's monotonic clock. */

import { OPEN_MAX } from './limits.ts';

export class PullActivity {
  readonly #running = new Set<object>();
  #endedAt: number;
  #passedAt = Number.NEGATIVE_INFINITY;
  /** The keys whose open message has been finished since `#passedAt`, without a successor. */
  readonly #freedAt = new Map<string, number>();

  constructor(startedAt: number) {
    this.#endedAt = startedAt;
  }

  begin(pull: object): void {
    this.#running.add(pull);
  }

  /** Repeating the call is harmless. */
  end(pull: object, now: number): void {
    if (this.#running.delete(pull)) this.#endedAt = now;
  }

  /** 0 while a pull is running, such as a long poll. */
  measureIdleMs(now: number): number {
    return this.#running.size > 0 ? 0 : now - this.#endedAt;
  }

  /** A pull has advanced the consumer's position. */
  recordPass(now: number): void {
    this.#passedAt = now;
    if (this.#freedAt.size > 0) this.#freedAt.clear();
  }

  recordFreedKey(key: string, now: number): void {
    if (this.#freedAt.size < OPEN_MAX) this.#freedAt.set(key, now);
  }

  /**
   * Until when the next match waits for its key; -Infinity if pulls have taken earlier matches since then, so
   * that it has waited for a worker anyway.
   * @param keySlot the earliest time by the key's rate
   */
  findKeyWaitEnd(key: string, keySlot: number): number {
    const end = Math.max(this.#freedAt.get(key) ?? keySlot, keySlot);
    return end >= this.#passedAt ? end : Number.NEGATIVE_INFINITY;
  }
}
