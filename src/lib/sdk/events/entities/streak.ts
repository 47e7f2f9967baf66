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
/** A pause is due after this many cycles without a gap of its length. */
const BUSY_CYCLES = 16;

export class Streak {
  #cyclesSinceGap = 0;
  #cyclesSinceLongGap = 0;
  #appendedAt = 0;
  #pausedPeriod = -1;

  noteAppend(now: number): void {
    this.#appendedAt = now;
  }

  /** How long to pause before a cycle, in ms. A period has one pause, also if a test has stopped the clock. */
  takePauseMs(now: number): number {
    const gapMs = now - this.#appendedAt;
    this.#cyclesSinceGap = gapMs < PAUSE_MS ? this.#cyclesSinceGap + 1 : 0;
    this.#cyclesSinceLongGap = gapMs < LONG_PAUSE_MS ? this.#cyclesSinceLongGap + 1 : 0;
    const period = Math.floor(now / PERIOD_MS);
    const isLong = period % LONG_PAUSE_PERIODS === 0;
    const cycles = isLong ? this.#cyclesSinceLongGap : this.#cyclesSinceGap;
    if (cycles < BUSY_CYCLES || period === this.#pausedPeriod) return 0;
    this.#pausedPeriod = period;
    // A cycle that has outlasted the pause makes up for it.
    const leftMs = (isLong ? LONG_PAUSE_MS : PAUSE_MS) - (now % PERIOD_MS);
    return leftMs > 0 ? leftMs : PAUSE_MS;
  }
}
