/**
 * The position of a live tail in the log. Entries are never skipped silently: if entries that the
 * client has received, from this node or another, are no longer in the log, the cursor resets to
 * the first seq that may differ.
 */

import type { ReadConcern } from '../../../protocol/reads/read-concern.ts';
import { countStarts } from '../log/epochs.ts';
import type { Log } from '../log/log.ts';
import {
  comparePosition,
  divergenceReset,
  type LogPosition,
  type NameDigests,
  type Reset,
} from '../log/log-position.ts';

/** A node's log. The object stays valid when the log is truncated or replaced. */
export interface LogView {
  readonly log: Log;
  readonly logId: string | null;
}

export class TailCursor {
  readonly #view: LogView;
  readonly #visibleLength: () => number;
  readonly #digests: NameDigests;
  readonly #concern: ReadConcern;
  #next: number;
  /**
   * The position that the client resumes from; null once this log was long enough to verify it.
   */
  #resumeFrom: LogPosition | null;
  /**
   * The client's entries matched this log up to this seq, as of truncation number `#truncations`.
   */
  #matched = 0;
  #truncations: number;
  #logId: string | null;

  /**
   * @param visibleLength returns how many entries the client may see now
   * @param start the first seq to send, or the last entry that the client has received
   * @param concern with `majority`, that entry is compared with the committed prefix only, so the
   *   uncommitted entries of a deposed master cause no reset
   */
  constructor(
    view: LogView,
    visibleLength: () => number,
    start: number | LogPosition,
    digests: NameDigests,
    concern: ReadConcern = 'local',
  ) {
    this.#view = view;
    this.#visibleLength = visibleLength;
    this.#digests = digests;
    this.#concern = concern;
    this.#resumeFrom = typeof start === 'number' ? null : start;
    this.#next = typeof start === 'number' ? start : start.seq + 1;
    this.#truncations = view.log.truncations;
    this.#logId = view.logId;
  }

  /** The next seq to send. */
  get next(): number {
    return this.#next;
  }

  /** The last seq that may be sent now; less than `next` if there is nothing to send. */
  get last(): number {
    return this.#resumeFrom === null ? this.#visibleLength() : 0;
  }

  /** Whether the client's entries, up to `next - 1`, are known to be visible in this log. */
  get isInLog(): boolean {
    const isVerified =
      this.#resumeFrom === null && this.#view.log.truncations === this.#truncations;
    return isVerified && this.#next - 1 <= this.last && this.#next >= this.#view.log.start;
  }

  /** Whether the client has exactly the visible entries. */
  get isAtEnd(): boolean {
    return this.isInLog && this.#next > this.last;
  }

  /** The seq to wait for before the next `checkReset`. */
  get awaitedSeq(): number {
    if (this.#resumeFrom === null) return this.#next;
    // The next committed entry may reveal that the logs have diverged.
    const isCommitted = this.#concern === 'majority';
    return isCommitted
      ? Math.min(this.#resumeFrom.seq, this.#visibleLength() + 1)
      : this.#resumeFrom.seq;
  }

  /**
   * Checks whether the log was truncated or replaced, and returns the reset to send. Call it before
   * sending entries.
   */
  checkReset(): Reset | null {
    return this.#resumeFrom === null ? this.#checkTruncations() : this.#compare(this.#resumeFrom);
  }

  /** Records that all entries up to `last` were sent. */
  advanceTo(last: number): void {
    this.#next = last + 1;
    this.#matched = last;
  }

  #compare(resumeFrom: LogPosition): Reset | null {
    const { log, logId } = this.#view;
    const visibleLength = this.#visibleLength();
    const length = this.#concern === 'majority' ? visibleLength : log.length;
    const starts =
      this.#concern === 'majority'
        ? log.epochs.slice(0, countStarts(log.epochs, visibleLength))
        : log.epochs;
    const compared = { logId, start: log.start, starts, length, visibleLength };
    const result = comparePosition(compared, resumeFrom, this.#digests);
    if (result === 'behind') return null;
    this.#resumeFrom = null;
    this.#truncations = log.truncations;
    this.#logId = logId;
    if (result !== 'same') return this.#reset(result);
    this.#matched = resumeFrom.seq;
    return null;
  }

  #checkTruncations(): Reset | null {
    const { log, logId } = this.#view;
    if (log.truncations !== this.#truncations) {
      // A log that was just emptied is about to get its logId and its first entries.
      if (log.epochs.length === 0) return null;
      const kept = log.lowestTruncationSince(this.#truncations);
      const isOtherLog = logId !== this.#logId;
      this.#truncations = log.truncations;
      this.#logId = logId;
      if (kept < this.#matched) {
        return this.#reset(
          isOtherLog ? { from: log.start, reason: 'other-log' } : divergenceReset(log, kept + 1),
        );
      }
    }
    this.#logId = logId;
    if (this.#next < log.start) return this.#reset(divergenceReset(log, this.#next));
    // A bare seq does not identify a log. It is assumed to refer to this log once this log is that
    // long.
    this.#matched = Math.max(this.#matched, Math.min(this.#next - 1, this.#visibleLength()));
    return null;
  }

  #reset(reset: Reset): Reset {
    this.#next = reset.from;
    this.#matched = reset.from - 1;
    return reset;
  }
}
