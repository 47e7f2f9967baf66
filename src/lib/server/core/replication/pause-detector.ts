/**
 * Detects pauses of this process (SIGSTOP, a suspended machine). After a pause every deadline has
 * long passed, but the peer is not at fault: its responses have just not been read yet.
 */

/** A deadline that fires more than this late indicates a pause of this process, in ms. */
export const PAUSE_MS = 500;

export class PauseDetector {
  #wasExcused = false;

  /**
   * Whether to ignore a deadline that fired `lateMs` late. Never true twice in a row, so an
   * overloaded master still detects failures.
   */
  excuses(lateMs: number): boolean {
    this.#wasExcused = lateMs > PAUSE_MS && !this.#wasExcused;
    return this.#wasExcused;
  }

  /** Call when the peer responds, so that the next late deadline can be ignored again. */
  reset(): void {
    this.#wasExcused = false;
  }
}
