/** Warns of a call that keeps conflicting. A warning quotes no tags, which may be personal data. */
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

/** The warning of one client's decisions. */
export class ConflictWarning {
  readonly #throttle = new ConflictThrottle();

  noteConflict(conflicts: number, { reason, seq }: ConflictError): void {
    if (conflicts < CONFLICTS_BEFORE_WARNING || !this.#throttle.admit()) return;
    const last = seq === null ? `the reason '${reason}'` : `seq ${seq}`;
    emitWarning(
      `decide() keeps retrying after ${conflicts} conflicts, the last with ${last}. Narrow its filter, make its decider faster, or set maxAttempts`,
    );
  }
}
