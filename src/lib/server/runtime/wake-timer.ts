/** The single timer that drives the core: it fires when the core next has work to do. */

import { TIMER_MS_MAX } from '../http/limits.ts';

export class WakeTimer {
  readonly #now: () => number;
  readonly #onWake: () => void;
  #timer: NodeJS.Timeout | undefined;
  #dueAt = Number.POSITIVE_INFINITY;

  constructor(now: () => number, onWake: () => void) {
    this.#now = now;
    this.#onWake = onWake;
  }

  /** Makes the timer fire no later than `at` (ms on the `now` clock). It may fire earlier. */
  wakeBy(at: number): void {
    if (at >= this.#dueAt) return;
    clearTimeout(this.#timer);
    this.#dueAt = at;
    const delayMs = Math.min(Math.max(0, Math.ceil(at - this.#now())), TIMER_MS_MAX);
    this.#timer = setTimeout(() => {
      this.#dueAt = Number.POSITIVE_INFINITY;
      this.#onWake();
    }, delayMs);
  }

  /** Cancels the timer until the next `wakeBy`. */
  clear(): void {
    clearTimeout(this.#timer);
    this.#dueAt = Number.POSITIVE_INFINITY;
  }
}
