/** The warnings of one client's decisions. They quote no tags, which may be personal data. */
import type { ConflictError } from './errors.ts';
import { emitWarning } from './stall-warning.ts';

/** With the default backoff, this many conflicts take about 4 s. */
const CONFLICTS_BEFORE_WARNING = 10;
const CONFLICT_WARNING_INTERVAL_MS = 60_000;

/** Allows one warning a minute about a call that keeps conflicting. */
export class ConflictThrottle {
  #nextWarningAt = 0;

  admit(): boolean {
    const now = performance.now();
    if (now < this.#nextWarningAt) return false;
    this.#nextWarningAt = now + CONFLICT_WARNING_INTERVAL_MS;
    return true;
  }
}

export class DecisionWarnings {
  #hasWarnedOfTrim = false;
  #hasWarnedOfOutage = false;
  readonly #throttle = new ConflictThrottle();

  /** @param start the first retained seq */
  noteStart(start: number): void {
    if (start <= 1 || this.#hasWarnedOfTrim) return;
    this.#hasWarnedOfTrim = true;
    emitWarning(
      `decide() may get an incomplete history: the log is trimmed before seq ${start}. Turn off retention and trims, or pass allowTrimmed: true if the decision needs no older messages`,
    );
  }

  noteConflict(conflicts: number, { reason, seq }: ConflictError): void {
    if (conflicts < CONFLICTS_BEFORE_WARNING || !this.#throttle.admit()) return;
    const last = seq === null ? `the reason '${reason}'` : `seq ${seq}`;
    emitWarning(
      `decide() keeps retrying after ${conflicts} conflicts, the last with ${last}. Narrow its filter, make its decider faster, or set maxAttempts`,
    );
  }

  noteConfirmed(): void {
    this.#hasWarnedOfOutage = false;
  }

  noteUnconfirmed(error: unknown): void {
    if (this.#hasWarnedOfOutage) return;
    this.#hasWarnedOfOutage = true;
    emitWarning(
      `decide() could not confirm that its history is current, so a null or a decider's error may be based on a stale one. Pass readConcern: 'linearizable' to wait for a master instead. Cause: ${error}`,
    );
  }
}
