/**
 * The two deadlines of a master's graceful shutdown. Waiting clients get the whole grace period.
 * Replication that no client waits for gets a shorter one, so that a slow secondary does not delay
 * a restart.
 */

/** How long a stopping master waits for Healthy secondaries to catch up and be released, in ms. */
export const FLUSH_ON_STOP_MS_MAX = 1000;

export class Drain {
  readonly #graceEndsAt: number;
  readonly #flushEndsAt: number;
  #isGraceOver = false;
  #isFlushOver = false;

  constructor(now: number, graceMs: number) {
    this.#graceEndsAt = now + graceMs;
    this.#flushEndsAt = now + Math.min(graceMs, FLUSH_ON_STOP_MS_MAX);
  }

  /** Whether the remaining waits must end, as of the last `tick`. */
  get isGraceOver(): boolean {
    return this.#isGraceOver;
  }

  /** Whether replication is out of time, as of the last `tick`. */
  get isFlushOver(): boolean {
    return this.#isFlushOver;
  }

  tick(now: number): void {
    this.#isGraceOver = now >= this.#graceEndsAt;
    this.#isFlushOver = now >= this.#flushEndsAt;
  }

  /** The deadline that applies, in ms. */
  deadline(hasWaiters: boolean): number {
    return hasWaiters ? this.#graceEndsAt : this.#flushEndsAt;
  }
}
