/**
 * The condition of an append (`unless`): no message after a position may match a filter. The master
 * checks it in the step that assigns the seq. A long search can run ahead of that step, which then
 * checks only the entries that were appended meanwhile.
 */

import { splitTags, type TagFilter } from '../../../protocol/tags/tags.ts';
import type { DamagedError } from '../log/cold-log.ts';
import type { Log } from '../log/log.ts';
import { comparePosition, type LogPosition, type NameDigests } from '../log/log-position.ts';
import type { Rejection } from '../rejection.ts';
import { TagSearch } from './tag-search.ts';

/** A bare seq, or a position that also identifies the log; null for the start of the log. */
export type After =
  number | { readonly position: LogPosition; readonly digests: NameDigests } | null;

export class Condition {
  /** Null if every message matches. */
  readonly filter: TagFilter | null;
  readonly after: After;
  /** The search has covered the log up to here, or will have once `#search` is done. */
  #searchedTo = 0;
  #search: TagSearch | null = null;
  /** The newest match so far; 0 for none. */
  #match = 0;
  /** The results hold only while the log is not truncated. */
  #truncations = -1;
  #damage: DamagedError | null = null;

  constructor(filter: TagFilter | null, after: After) {
    this.filter = filter;
    this.after = after;
  }

  /** The seq after which no message may match. */
  get #afterSeq(): number {
    const { after } = this;
    return after === null ? 0 : typeof after === 'number' ? after : after.position.seq;
  }

  /**
   * Does one step of the search, which runs backwards from the end of the log. Returns true once
   * the search has found a match, or has covered the entries that the log had when it began. The
   * next call then starts a search of the entries that were appended meanwhile.
   */
  searchStep(log: Log): boolean {
    const search = this.#resumeSearch(log);
    if (search === null) {
      this.#match = log.length;
      return true;
    }
    const [match] = search.isDone ? [] : search.step(1);
    if (match === undefined && !search.isDone) return false;
    this.#match = match ?? this.#match;
    this.#search = null;
    return true;
  }

  /** The last seq of the cold block that the next step reads; null if it reads none. */
  findNextBlock(log: Log): number | null {
    const search = this.#resumeSearch(log);
    if (search === null || search.isDone || search.to > log.coldLength) return null;
    const { to, mayMatch } = search.span;
    return mayMatch ? to : null;
  }

  /**
   * Makes `check` throw the error of a step, until the search is resumed. If the error was
   * temporary, `check` would otherwise run the rest of the search in one step.
   */
  fail(damage: DamagedError): void {
    this.#damage = damage;
  }

  /** The search in progress, or a new one; null without a filter. */
  #resumeSearch(log: Log): TagSearch | null {
    this.#damage = null;
    if (this.#truncations !== log.truncations) {
      this.#searchedTo = this.#afterSeq;
      this.#search = null;
      this.#match = 0;
      this.#truncations = log.truncations;
    }
    if (this.filter === null) return null;
    if (this.#search === null) {
      this.#search = new TagSearch(log, this.filter, this.#searchedTo + 1, log.length, true);
      this.#searchedTo = Math.max(this.#searchedTo, log.length);
    }
    this.#search.from = Math.max(this.#search.from, log.start);
    return this.#search;
  }

  /** Why an append to this log must be rejected now; null if the condition holds. */
  check(log: Log, logId: string): Rejection | null {
    const reason = this.#positionProblem(log, logId);
    if (reason !== null) return { kind: 'rejected', problem: 'conflict', reason };
    if (this.#damage !== null) throw this.#damage;
    // A search that was begun earlier does not cover the newest entries.
    for (let isDone = false; !isDone;) isDone = this.searchStep(log) && this.#isCurrent(log);
    const seq = this.#match;
    if (seq <= this.#afterSeq || seq < log.start) return null;
    return { kind: 'rejected', problem: 'conflict', reason: 'match', seq };
  }

  #isCurrent(log: Log): boolean {
    return this.filter === null || this.#searchedTo >= log.length;
  }

  #positionProblem({ start, epochs, length }: Log, logId: string) {
    const { after } = this;
    if (after === null) return null;
    if (typeof after === 'number') {
      return after > length ? 'cut' : after < start - 1 ? 'trimmed' : null;
    }
    const log = { logId, start, starts: epochs, length, visibleLength: length };
    const result = comparePosition(log, after.position, after.digests);
    // The master has the whole log, so a position beyond its end refers to truncated entries.
    if (result === 'behind') return 'cut';
    return result === 'same' ? null : result.reason;
  }
}

/**
 * Whether the condition of a message may be broken by an earlier message of the same request. If
 * not, all conditions can be checked against the log before any message is appended.
 */
export function mayConflictWithin(
  conditions: readonly (Condition | null)[],
  tags: readonly string[] = [],
): boolean {
  const earlier = new Set<string>();
  return conditions.some((condition, index) => {
    const mayMatch = condition?.filter?.isSatisfiedBy((tag) => earlier.has(tag)) ?? index > 0;
    for (const tag of splitTags(tags[index] ?? '')) earlier.add(tag);
    return condition !== null && mayMatch;
  });
}
