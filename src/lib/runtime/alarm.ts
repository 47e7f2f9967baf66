/** The single timer that drives the core: it fires when the core next has work to do. */

import { TIMER_MS_MAX } from '../http/limits.ts';

export class Alarm {
  readonly #now: () => number;
  readonly #ring: () => void;
  #timer: NodeJS.Timeout | undefined;
  #setFor = Number.POSITIVE_INFINITY;

  constructor(now: () => number, ring: () => void) {
    this.#now = now;
    this.#ring = ring;
  }

  /** Makes the timer fire no later than `at` (ms on the `now` clock). It may fire earlier. */
  setBy(at: number): void {
    if (at >= this.#setFor) return;
    clearTimeout(this.#timer);
    this.#setFor = at;
    const delayMs = Math.min(Math.max(0, Math.ceil(at - this.#now())), TIMER_MS_MAX);
    this.#timer = setTimeout(() => {
      this.#setFor = Number.POSITIVE_INFINITY;
      this.#ring();
    }, delayMs);
  }

  /** Cancels the timer until the next `wakeBy`. */
  clear(): void {
    clearTimeout(this.#timer);
    this.#setFor = Number.POSITIVE_INFINITY;
  }
}
