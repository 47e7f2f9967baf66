/** Searches of the log that continue over several turns. */

import { BACKLOG_MAX } from '../../../protocol/consumers/limits.ts';
import type { TagFilter } from '../../../protocol/tags/tags.ts';
import type { Metered, MeteredLog } from './metered-log.ts';

/** Counts the matches from a seq on. */
export class MatchCount {
  count = 0;
  readonly #filter: TagFilter;
  #searchedTo: number;

  constructor(filter: TagFilter, from: number) {
    this.#filter = filter;
    this.#searchedTo = from - 1;
  }

  /** Extends the count to `to`, or until it has reached `limit`. Returns the count. */
  extend(to: number, log: MeteredLog, limit = BACKLOG_MAX): number {
    while (this.#searchedTo < to && this.count < limit) {
      const [seqs, searchedTo] = log.search(this.#filter, this.#searchedTo + 1, to, BACKLOG_MAX);
      this.count += seqs.length;
      this.#searchedTo = searchedTo;
    }
    return this.count;
  }
}

/** Lists the matches in a range that moves between turns. No committed entry is searched twice. */
export class MatchList {
  readonly #filter: TagFilter;
  #seqs: number[] = [];
  #searchedTo = 0;

  constructor(filter: TagFilter) {
    this.#filter = filter;
  }

  /** The matches in `from..to`, or at least the first `BACKLOG_MAX`. `from` must never decrease. */
  find(from: number, to: number, log: MeteredLog): number[] {
    if ((this.#seqs[0] ?? from) < from) this.#seqs = this.#seqs.filter((seq) => seq >= from);
    this.#searchedTo = Math.max(this.#searchedTo, from - 1);
    while (this.#searchedTo < to && this.#seqs.length < BACKLOG_MAX) {
      const [seqs, searchedTo] = log.search(this.#filter, this.#searchedTo + 1, to, BACKLOG_MAX);
      for (const seq of seqs) this.#seqs.push(seq);
      this.#searchedTo = searchedTo;
    }
    return this.#seqs.filter((seq) => seq <= to);
  }
}

/**
 * Selects the first `limit` of these messages that match, in log order. The indexes rule out most blocks, and
 * the search never loads a block between two of the messages.
 */
export function beginSelection<Message extends { readonly seq: number }>(
  messages: readonly Message[],
  filter: TagFilter | null,
  limit = messages.length,
): Metered<Message[]> {
  const sorted = messages.toSorted((a, b) => a.seq - b.seq);
  const selected: Message[] = filter === null ? sorted : [];
  const seqAt = (index: number) => sorted[index]?.seq ?? Number.POSITIVE_INFINITY;
  let index = 0;
  return (log) => {
    while (filter !== null && index < sorted.length && selected.length < limit) {
      const [seqs, searchedTo] = log.search(
        filter,
        seqAt(index),
        seqAt(sorted.length - 1),
        BACKLOG_MAX,
      );
      const matches = new Set(seqs);
      for (; seqAt(index) <= searchedTo; index += 1)
        if (matches.has(seqAt(index))) selected.push(sorted[index] as Message);
    }
    return selected.slice(0, limit);
  };
}
