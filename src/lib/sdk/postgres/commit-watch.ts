/**
 * Plans the extra polls with which a relay looks for the commit of an `add` in its own process. A leaky bucket stops
 * them under load, where many small batches would slow down the application. All times are in ms.
 */

/** When to poll, counted from the `add`. A rollback costs this many statements. */
const POLL_AGES_MS = [1, 2, 4, 6, 9, 14, 21, 32, 48, 72, 108, 162, 243];
const WATCH_MS = 300;
const WATCHED_ADDS_MAX = 16;
/** What a poll, or a row that any relay has claimed, adds to the bucket: together at most 200 in a second. */
const COST_MS = 5;
/** Extra polls wait while the bucket has more. */
const BURST_MS = 100;
const BUCKET_MS_MAX = 300;

export class CommitWatch {
  /** The times of the adds whose rows this relay has not claimed, oldest first. */
  readonly #addTimes: number[] = [];
  #polledAt = Number.NEGATIVE_INFINITY;
  #bucketEmptyAt = Number.NEGATIVE_INFINITY;
  #lastTurn = Number.POSITIVE_INFINITY;

  /** Infinity if no commit is expected. */
  get nextPollAt(): number {
    const addedAt = this.#addedAt;
    const ageMs = POLL_AGES_MS.find((ms) => addedAt + ms > this.#polledAt);
    if (ageMs === undefined) return Number.POSITIVE_INFINITY;
    return Math.max(addedAt + ageMs, this.#bucketEmptyAt + COST_MS - BURST_MS);
  }

  /** Whether a due row is probably from this process, and the load is low enough to send it at once. */
  isExpecting(now: number): boolean {
    return now - this.#addedAt < WATCH_MS && this.#bucketEmptyAt - now <= BURST_MS;
  }

  recordAdd(now: number): void {
    if (this.#addTimes.push(now) > WATCHED_ADDS_MAX) this.#addTimes.shift();
  }

  /** @param now when the poll was sent */
  recordPoll(now: number, lastTurn: number): void {
    this.#chargeRows(now, lastTurn);
    this.#bucketEmptyAt = Math.max(this.#bucketEmptyAt, now) + COST_MS;
    this.#polledAt = now;
  }

  /** Assumes that the rows are those of the newest adds, because an older add has more likely been rolled back. */
  recordClaim(now: number, lastTurn: number): void {
    const rows = this.#chargeRows(now, lastTurn);
    this.#addTimes.length = Math.max(0, this.#addTimes.length - rows);
  }

  get #addedAt(): number {
    return this.#addTimes.at(-1) ?? Number.NEGATIVE_INFINITY;
  }

  /** Returns the number of newly claimed rows. They may have been claimed at any time since the last poll. */
  #chargeRows(now: number, lastTurn: number): number {
    const rows = Math.max(0, lastTurn - this.#lastTurn);
    const emptyAt = Math.max(this.#bucketEmptyAt, this.#polledAt) + rows * COST_MS;
    this.#bucketEmptyAt = Math.min(emptyAt, now + BUCKET_MS_MAX);
    this.#lastTurn = lastTurn;
    return rows;
  }
}
