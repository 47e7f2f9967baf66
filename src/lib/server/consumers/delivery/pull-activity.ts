/** When the workers of one consumer last pulled, on the core's monotonic clock. */

export class PullActivity {
  readonly #running = new Set<object>();
  #endedAt: number;

  constructor(startedAt: number) {
    this.#endedAt = startedAt;
  }

  begin(pull: object): void {
    this.#running.add(pull);
  }

  /** Repeating the call is harmless. */
  end(pull: object, now: number): void {
    if (this.#running.delete(pull)) this.#endedAt = now;
  }

  /** 0 while a pull is running, such as a long poll. */
  measureIdleMs(now: number): number {
    return this.#running.size > 0 ? 0 : now - this.#endedAt;
  }
}
