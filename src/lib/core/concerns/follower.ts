/**
 * The position of a live tail in the log. Entries are never skipped silently: if entries that the
 * consumer has received, from this node or another, are no longer in the log, the cursor resets to
 * the first seq that may differ.
 */
import { countStarts } from '../log/epochs.ts';
import type { Log } from '../log/log.ts';
import {
  comparePosition,
  type LogPosition,
  type NameDigests,
  partedAt,
  type Reset,
} from '../log/log-position.ts';
import type { ReadConcern } from './read-concern.ts';

/** A node's log. The object stays valid when the log is truncated or replaced. */
export interface FollowedLog {
  readonly log: Log;
  readonly logId: string | null;
}

export class Follower {
  readonly #view: FollowedLog;
  readonly #shown: () => number;
  readonly #digests: NameDigests;
  readonly #concern: ReadConcern;
  #next: number;
  /**
   * The position that the consumer resumes from; null once this log was long enough to verify it.
   */
  #brought: LogPosition | null;
  /**
   * The consumer's entries matched this log up to this seq, as of truncation number `#truncations`.
   */
  #matched = 0;
  #cuts: number;
  #logId: string | null;

  /**
   * @param visibleLength returns how many entries the consumer may see now
   * @param start the first seq to send, or the last entry that the consumer has received
   * @param concern with `majority`, that entry is compared with the committed prefix only, so the
   *   uncommitted entries of a deposed master cause no reset
   */
  constructor(
    view: FollowedLog,
    shown: () => number,
    start: number | LogPosition,
    digests: NameDigests,
    concern: ReadConcern = 'local',
  ) {
    this.#view = view;
    this.#shown = shown;
    this.#digests = digests;
    this.#concern = concern;
    this.#brought = typeof start === 'number' ? null : start;
    this.#next = typeof start === 'number' ? start : start.seq + 1;
    this.#cuts = view.log.cuts;
    this.#logId = view.logId;
  }

  /** The next seq to send. */
  get next(): number {
    return this.#next;
  }

  /** The last seq that may be sent now; less than `next` if there is nothing to send. */
  get last(): number {
    return this.#brought === null ? this.#shown() : 0;
  }

  /** The seq to wait for before the next `checkReset`. */
  get awaited(): number {
    if (this.#brought === null) return this.#next;
    // The next committed entry may reveal that the logs have diverged.
    const isCommitted = this.#concern === 'majority';
    return isCommitted ? Math.min(this.#brought.seq, this.#shown() + 1) : this.#brought.seq;
  }

  /**
   * Checks whether the log was truncated or replaced, and returns the reset to send. Call it before
   * sending entries.
   */
  look(): Reset | null {
    return this.#brought === null ? this.#lookForCuts() : this.#compare(this.#brought);
  }

  /** Records that all entries up to `last` were sent. */
  told(last: number): void {
    this.#next = last + 1;
    this.#matched = last;
  }

  #compare(brought: LogPosition): Reset | null {
    const { log, logId } = this.#view;
    const shown = this.#shown();
    const length = this.#concern === 'majority' ? shown : log.length;
    const starts =
      this.#concern === 'majority'
        ? log.epochs.slice(0, countStarts(log.epochs, shown))
        : log.epochs;
    const compared = { logId, start: log.start, starts, length, visibleLength: shown };
    const found = comparePosition(compared, brought, this.#digests);
    if (found === 'behind') return null;
    this.#brought = null;
    this.#cuts = log.cuts;
    this.#logId = logId;
    if (found !== 'same') return this.#reset(found);
    this.#matched = brought.seq;
    return null;
  }

  #lookForCuts(): Reset | null {
    const { log, logId } = this.#view;
    if (log.cuts !== this.#cuts) {
      // A log that was just emptied is about to get its logId and its first entries.
      if (log.epochs.length === 0) return null;
      const kept = log.lowestCutSince(this.#cuts);
      const isOther = logId !== this.#logId;
      this.#cuts = log.cuts;
      this.#logId = logId;
      if (kept < this.#matched) {
        return this.#reset(
          isOther ? { from: log.start, reason: 'other-log' } : partedAt(log, kept + 1),
        );
      }
    }
    this.#logId = logId;
    if (this.#next < log.start) return this.#reset(partedAt(log, this.#next));
    // A bare seq does not identify a log. It is assumed to refer to this log once this log is that
    // long.
    this.#matched = Math.max(this.#matched, Math.min(this.#next - 1, this.#shown()));
    return null;
  }

  #reset(reset: Reset): Reset {
    this.#next = reset.from;
    this.#matched = reset.from - 1;
    return reset;
  }
}
