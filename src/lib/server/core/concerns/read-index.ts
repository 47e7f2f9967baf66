/**
 * Linearizable reads on a master, without clocks or leases (ReadIndex; Ongaro, "Consensus: Bridging
 * Theory and Practice", 6.4). A read records the log length on arrival, and may be served once both
 * of these are true:
 *
 * - A majority has responded to a frame or a heartbeat sent after the read arrived, so no newer
 *   master was active at that time.
 * - The recorded length is committed, so the result cannot be rolled back.
 *
 * Concurrent reads share those messages.
 */

/** Why the wait ended. The read may be served only after `confirmed`. */
export type ConfirmEnd = 'confirmed' | 'timeout' | 'stopping' | 'fenced';

export interface ReadWait {
  /** The id of the read's leadership check. */
  readonly checkId: number;
  /** The log length when the read arrived. */
  readonly length: number;
  /** In ms on the core's clock; Infinity for never. */
  readonly deadline: number;
  /** Called exactly once, unless the wait is cancelled. */
  readonly onEnd: (end: ConfirmEnd) => void;
}

export class ReadIndex {
  /** In arrival order, so check ids and lengths never decrease. */
  #waits: ReadWait[] = [];
  /** Each new read asks for the earliest deadline, so it is cached; null after a wait has left. */
  #nextDeadline: number | null = null;

  /** The number of pending reads. */
  get waiting(): number {
    return this.#waits.length;
  }

  /** The earliest deadline; Infinity if there is none. */
  get nextDeadline(): number {
    this.#nextDeadline ??= this.#waits.reduce(
      (at, { deadline }) => Math.min(at, deadline),
      Number.POSITIVE_INFINITY,
    );
    return this.#nextDeadline;
  }

  add(wait: ReadWait): void {
    this.#nextDeadline = Math.min(this.nextDeadline, wait.deadline);
    this.#waits.push(wait);
  }

  /** Removes the wait of a client that has disconnected. */
  cancel(wait: ReadWait): void {
    this.#waits = this.#waits.filter((other) => other !== wait);
    this.#nextDeadline = null;
  }

  /**
   * Ends the waits that are now confirmed.
   * @param confirmedId the newest check that a majority has confirmed
   * @param committed the committed length
   */
  settle(confirmedId: number, committed: number): void {
    const isPending = ({ checkId, length }: ReadWait) =>
      checkId > confirmedId || length > committed;
    const count = this.#waits.findIndex(isPending);
    const confirmed = this.#waits.splice(0, count < 0 ? this.#waits.length : count);
    this.#end(confirmed, 'confirmed');
  }

  /** Ends the waits whose deadline has passed. */
  expire(now: number): void {
    const expired = this.#waits.filter(({ deadline }) => deadline <= now);
    if (expired.length === 0) return;
    this.#waits = this.#waits.filter(({ deadline }) => deadline > now);
    this.#end(expired, 'timeout');
  }

  /** Ends all waits with this outcome. */
  endAll(end: ConfirmEnd): void {
    this.#end(this.#waits.splice(0), end);
  }

  #end(removed: readonly ReadWait[], end: ConfirmEnd): void {
    if (removed.length > 0) this.#nextDeadline = null;
    for (const wait of removed) wait.onEnd(end);
  }
}
