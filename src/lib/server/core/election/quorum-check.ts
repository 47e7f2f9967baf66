/**
 * Check-quorum, as in etcd's raft. An elected master steps down if no majority has responded for an
 * election timeout, because the other members may have elected a new master by then. A hung fsync
 * on its own disk has the same effect. Time is measured from when a heartbeat was sent, not from
 * when its response arrived, so the stale responses that a paused master reads on resuming confirm
 * nothing.
 */

/** The interval between checks, in ms. */
const CHECK_MS = 250;

export class QuorumCheck {
  readonly #timeoutMs: number;
  readonly #tookOverAt: number;
  /** When the log was last fully durable, or its durable length last advanced, in ms. */
  #syncedAt: number;
  #durableLength = 0;
  #checkedAt: number;

  constructor(timeoutMs: number, now: number) {
    this.#timeoutMs = timeoutMs;
    this.#tookOverAt = now;
    this.#syncedAt = now;
    this.#checkedAt = now;
  }

  /** When the next check is due, in ms. */
  get nextAt(): number {
    return this.#checkedAt + CHECK_MS;
  }

  /**
   * Whether the master has lost its quorum.
   * @param sentAt the send time of the last heartbeat that a majority has responded to, in ms
   */
  isLost(now: number, sentAt: number, durableLength: number, length: number): boolean {
    // Assume the earliest time at which the sync can have finished: after a pause, the last check
    // may be long ago.
    if (durableLength >= length) this.#syncedAt = now;
    else if (durableLength > this.#durableLength) this.#syncedAt = this.#checkedAt;
    this.#checkedAt = now;
    this.#durableLength = durableLength;
    const confirmedAt = Math.min(Math.max(sentAt, this.#tookOverAt), this.#syncedAt);
    return now >= confirmedAt + this.#timeoutMs;
  }
}
