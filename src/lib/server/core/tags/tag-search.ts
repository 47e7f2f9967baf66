/**
 * Finds the entries that match a filter, forwards or backwards, in small steps. One step covers one
 * chunk in memory or one block on disk, or several consecutive ones if the index shows that they
 * have no match. A caller that must not stall the process yields between steps.
 */

import type { TagFilter } from '../../../protocol/tags/tags.ts';
import type { TagSpan } from '../log/cold-log.ts';
import type { Log } from '../log/log.ts';
import { placesMatching } from './index-match.ts';

/** Comparing the tags of this many messages is cheaper than listing the messages of a common tag. */
const FEW_CANDIDATES = 32;
/** Comparing the tags of a message takes about as long as this many visits. */
const COMPARISON_VISITS = 4;

export class TagSearch {
  readonly #log: Log;
  readonly #filter: TagFilter;
  readonly #isBackward: boolean;
  /** The entries that remain to be searched. */
  from: number;
  to: number;
  /** The work of the steps so far. Indexing a tag, or finding it in an index, is one visit. */
  visits = 0;

  /** Between steps, the caller must ensure that the log still has the entries `from..to`. */
  constructor(log: Log, filter: TagFilter, from: number, to: number, isBackward = false) {
    this.#log = log;
    this.#filter = filter;
    this.#isBackward = isBackward;
    this.from = from;
    this.to = to;
  }

  get isDone(): boolean {
    return this.from > this.to;
  }

  /** The entries of the next step. */
  get span(): TagSpan {
    const { from, to } = this;
    if (this.#isBackward) return this.#log.findTagSpan(to, this.#filter, from);
    return this.#log.findTagSpan(from, this.#filter, to);
  }

  /**
   * Returns the next matches in the order of the search, at most `limit` and perhaps none. Throws a
   * `DamagedError` if a block that may have a match cannot be read.
   */
  step(limit: number, span = this.span): number[] {
    const [from, to] = [Math.max(this.from, span.from), Math.min(this.to, span.to)];
    const matches = span.mayMatch ? this.#findMatches(from, to, limit) : [];
    const last = matches.length === limit ? matches.at(-1) : undefined;
    if (this.#isBackward) this.to = (last ?? from) - 1;
    else this.from = (last ?? to) + 1;
    return matches;
  }

  #findMatches(from: number, to: number, limit: number): number[] {
    const { hashKey } = this.#log;
    const { tags, firstSeq, count } = this.#log.chunkOf(from);
    if (tags === null) return [];
    this.visits += tags.indexUpTo(count, hashKey);
    const findMessages = (hash: number) => {
      const messages = tags.messagesWith(hash, from - firstSeq, to - firstSeq);
      this.visits += messages.length;
      return messages;
    };
    const candidates = placesMatching(this.#filter.hashes(hashKey), findMessages, FEW_CANDIDATES);
    const matches: number[] = [];
    for (let i = 0; i < candidates.length && matches.length < limit; i += 1) {
      const index = candidates[this.#isBackward ? candidates.length - 1 - i : i] as number;
      this.visits += COMPARISON_VISITS;
      // A candidate may lack a tag, or have another tag with the same hash.
      if (this.#filter.matches(tags.at(index))) matches.push(firstSeq + index);
    }
    return matches;
  }
}
