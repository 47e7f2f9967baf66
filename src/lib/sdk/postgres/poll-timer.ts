/** The relay's pause between two polls, which an `add` in its process shortens. */
import { CancelScope } from '../client/cancel-scope.ts';
import type { CommitWatch } from './commit-watch.ts';

export class PollTimer {
  readonly #watch: CommitWatch;
  #sleep: { readonly until: number; readonly scope: CancelScope } | null = null;

  constructor(watch: CommitWatch) {
    this.#watch = watch;
  }

  /** Only ends the sleep, so that no statement runs in the async context of the caller's transaction. */
  expectCommit(): void {
    this.#watch.recordAdd(performance.now());
    if (this.#sleep !== null && this.#watch.nextPollAt < this.#sleep.until)
      this.#sleep.scope.close();
  }

  /**
   * Waits for at most `pauseMs`, and never rejects. It always sets a timer, because an in-process database may never
   * yield to the event loop.
   * @returns the time of the poll. It is never before the planned time, although a timer can fire early
   */
  async wait(pauseMs: number, running: CancelScope): Promise<number> {
    let until = performance.now() + pauseMs;
    let isInterrupted = true;
    while (isInterrupted && !running.isOver) {
      until = Math.min(until, this.#watch.nextPollAt);
      const scope = new CancelScope([running]);
      this.#sleep = { until, scope };
      await scope.sleep(Math.max(0, Math.round(until - performance.now()))).catch(() => {});
      isInterrupted = scope.isOver;
      scope.close();
    }
    this.#sleep = null;
    return Math.max(until, performance.now());
  }
}
