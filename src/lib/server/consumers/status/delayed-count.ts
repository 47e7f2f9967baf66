/**
 * Counts a consumer's unfinished messages that are not due yet. With a filter, the matches that wait for
 * `delayMs` are a window that slides over the log. Each node keeps its count between requests, and searches
 * only what has entered or left the window.
 */

import { BACKLOG_MAX } from '../../../protocol/consumers/limits.ts';
import type { SortedFilter } from '../../../protocol/consumers/settings.ts';
import type { TagFilter } from '../../../protocol/tags/tags.ts';
import type { MeteredLog } from '../search/metered-log.ts';
import { type ConsumerState, DELAYED, READY } from '../table/state.ts';

const counts = new WeakMap<ConsumerState, DelayedCount>();

export class DelayedCount {
  readonly #state: ConsumerState;
  #time = 0;
  /** The first seq that `delayMs` holds back at `#time`. */
  #firstEarly = Number.POSITIVE_INFINITY;
  /** The entries from `#from` to before `#end` have `#matches` matches. */
  #from = 0;
  #end = 0;
  #matches = 0;
  /** The filter for which they are counted. */
  #tags: SortedFilter | null = null;

  private constructor(state: ConsumerState) {
    this.#state = state;
  }

  /**
   * Returns the consumer's count, set to the wall-clock `time`. Concurrent requests all use the newest time,
   * so that they do not move the window back and forth. Reads at most one block.
   */
  static moveTo(state: ConsumerState, time: number, log: MeteredLog): DelayedCount {
    const count = counts.get(state) ?? new DelayedCount(state);
    const { delayMs } = state.settings;
    count.#firstEarly = delayMs ? log.firstSince(time - delayMs + 1) : Number.POSITIVE_INFINITY;
    count.#time = time;
    counts.set(state, count);
    return count;
  }

  #findWindowStart({ log }: MeteredLog): number {
    return Math.max(this.#firstEarly, this.#state.next, log.start);
  }

  /** Slides the window, and extends it to `committed` or until it has `BACKLOG_MAX` matches. */
  complete(filter: TagFilter | null, committed: number, log: MeteredLog): void {
    const start = this.#findWindowStart(log);
    if (filter === null) return;
    const { tags } = this.#state.settings;
    const mustRestart = tags !== this.#tags || start < this.#from || this.#from < log.log.start;
    if (mustRestart || start - this.#from >= this.#end - start) {
      this.#from = start;
      this.#end = start;
      this.#matches = 0;
      this.#tags = tags;
    }
    while (this.#from < start) {
      const [seqs, searchedTo] = log.search(filter, this.#from, start - 1, BACKLOG_MAX);
      this.#matches -= seqs.length;
      this.#from = searchedTo + 1;
    }
    while (this.#end <= committed && this.#matches < BACKLOG_MAX) {
      const [seqs, searchedTo] = log.search(filter, this.#end, committed, BACKLOG_MAX);
      this.#matches += seqs.length;
      this.#end = searchedTo + 1;
    }
  }

  /** The count so far, without a limit. Never pauses. */
  read(filter: TagFilter | null, committed: number, log: MeteredLog): number {
    const { open } = this.#state;
    const start = this.#findWindowStart(log);
    let count = filter === null ? Math.max(0, committed + 1 - start) : this.#matches;
    for (const { seq, status, dueAt } of open.values()) {
      const isWaiting = status === DELAYED && (dueAt === 0 || dueAt > this.#time);
      const isEarly = (status === READY || status === DELAYED) && seq >= this.#firstEarly;
      if (isWaiting || isEarly) count += 1;
    }
    log.countVisits(open.size);
    return count;
  }
}
