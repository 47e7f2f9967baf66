/**
 * Keeps a process from monopolizing an entity. A process that appends back to back wins every race, and
 * cannot see that others lose. So it pauses regularly. The pauses follow the wall clock, because a
 * command across two busy entities needs the processes of both to pause at once.
 */

const PERIOD_MS = 250;
const PAUSE_MS = 20;
/** Every eighth pause is long enough for a slow or distant process, or for clocks that differ. */
const LONG_PAUSE_PERIODS = 8;
const LONG_PAUSE_MS = 100;
/** An entity is busy after this many rounds that began within `PAUSE_MS` of an append. */
const BUSY_ROUNDS = 16;

export class Streak {
  #rounds = 0;
  #appendedAt = 0;
  #pausedPeriod = -1;

  noteAppend(now: number): void {
    this.#appendedAt = now;
  }

  /** How long to pause before a round, in ms. A period has one pause, also if a test has stopped the clock. */
  takePauseMs(now: number): number {
    const period = Math.floor(now / PERIOD_MS);
    this.#rounds = now - this.#appendedAt < PAUSE_MS ? this.#rounds + 1 : 0;
    if (this.#rounds < BUSY_ROUNDS || period === this.#pausedPeriod) return 0;
    this.#pausedPeriod = period;
    const pauseMs = period % LONG_PAUSE_PERIODS === 0 ? LONG_PAUSE_MS : PAUSE_MS;
    // A round that has outlasted the pause makes up for it.
    const leftMs = pauseMs - (now % PERIOD_MS);
    return leftMs > 0 ? leftMs : PAUSE_MS;
  }
}
