/**
 * A pull or a change of a consumer waits for a majority, and each attempt waits anew. So none would
 * succeed while a majority takes longer than the client's `timeoutMs`. A master that has not
 * responded therefore gets its own limit for that wait, until it responds within `timeoutMs` again.
 */
import { MAJORITY_WAIT_MS } from '../../../protocol/consumers/limits.ts';
import { NoAnswerError } from '../errors.ts';
import { isUnsent } from '../transport.ts';

export class SlowMaster {
  readonly #timeoutMs: number;
  /** The node that gets more time; null for none. */
  #url: string | null = null;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** Runs one attempt, which gets the time by which it may exceed `timeoutMs`. */
  async run<Value>(url: string, attempt: (extraMs: number) => Promise<Value>): Promise<Value> {
    const extraMs = url === this.#url ? Math.max(0, MAJORITY_WAIT_MS - this.#timeoutMs) : 0;
    const sentAt = performance.now();
    try {
      const value = await attempt(extraMs);
      if (performance.now() - sentAt < this.#timeoutMs) this.#url = null;
      return value;
    } catch (error) {
      if (error instanceof NoAnswerError && !isUnsent(error)) this.#url = url;
      throw error;
    }
  }
}
