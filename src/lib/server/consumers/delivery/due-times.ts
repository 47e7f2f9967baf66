/**
 * When the messages of one consumer become due. Due times are wall-clock times, in ms since 1970, and
 * are only compared with the `time` that a pull brings. The timer runs on the core's monotonic clock, `now`.
 * It only wakes the long polls, so a timer that fires early delivers nothing early.
 *
 * `delayMs` needs no state per message. Entry times never decrease, so if the next match is not due, no
 * later match is.
 */

import { DELAY_MS_MAX, NACK_DELAY_MS_MAX } from '../../../protocol/consumers/limits.ts';
import { computeRetryDelay } from '../../../protocol/consumers/settings.ts';
import { DueQueue } from '../../core/due-queue.ts';
import type { MeteredLog } from '../search/metered-log.ts';
import type { ConsumerState, OpenMessage } from '../table/state.ts';

/** The timer fires at most this often, in ms. */
export const TIMER_MIN_MS = 10;
/** The timer fires at least this often, in ms, because the wall clock may jump. */
export const TIMER_MAX_MS = 10_000;

export class DueTimes {
  /** The delayed messages, and the ready ones that a raised `delayMs` holds back. */
  readonly queue = new DueQueue<OpenMessage>(({ seq }) => seq);
  readonly #state: ConsumerState;
  /** When this master started the consumer; null once it has checked the inherited due times. */
  #startedAt: number | null;
  /** When the next match is due; Infinity unless it is known to be early. */
  #matchDueAt = Number.POSITIVE_INFINITY;
  /** The last match that was found to be due. A paused pull must not read it again. */
  #dueSeq = 0;
  #timerAt = Number.POSITIVE_INFINITY;
  #hasFired = false;

  constructor(state: ConsumerState, now: number) {
    this.#state = state;
    this.#startedAt = now;
  }

  /** Whether the next match is not due, so that no new message can be opened. */
  get holdsNextMatch(): boolean {
    return this.#matchDueAt !== Number.POSITIVE_INFINITY;
  }

  /** Whether the timer has fired since the last `advance`. */
  get hasFired(): boolean {
    return this.#hasFired;
  }

  /** When `fire` is next due, on the monotonic clock. */
  get timerAt(): number {
    return this.#timerAt;
  }

  /** Whether the next match, at `seq`, is due. If not, it is held until its time. */
  admitMatch(seq: number, time: number, log: MeteredLog): boolean {
    if (!this.#state.settings.delayMs || seq === this.#dueSeq) return true;
    const dueAt = this.readDueTime(seq, log);
    if (dueAt > time) this.#matchDueAt = dueAt;
    else this.#dueSeq = seq;
    return dueAt <= time;
  }

  /**
   * Whether a ready message, which the caller has accessed, is due. If not, it is queued. It is early only
   * if `delayMs` was raised after the consumer had passed it, or the clock has gone back.
   */
  admitReady(message: OpenMessage, time: number, log: MeteredLog): boolean {
    if (!this.#state.settings.delayMs) return true;
    const dueAt = this.readLoadedDueTime(message.seq, log);
    if (dueAt > time) this.queue.set(message, dueAt);
    return dueAt <= time;
  }

  /** When `delayMs` ends for this entry; 0 if it has no time. */
  readDueTime(seq: number, log: MeteredLog): number {
    log.access(seq);
    return this.readLoadedDueTime(seq, log);
  }

  /** The same for an entry that the caller has accessed. An entry without a time is due at once. */
  readLoadedDueTime(seq: number, { log }: MeteredLog): number {
    const entryTime = log.timeAt(seq);
    return entryTime === 0 ? 0 : entryTime + this.#state.settings.delayMs;
  }

  /** Call when `delayMs` has changed, or the position has moved back. */
  forgetNextMatch(): void {
    this.#matchDueAt = Number.POSITIVE_INFINITY;
    this.#dueSeq = 0;
  }

  /**
   * Passes each queued message that is due to `onDue`, with the monotonic time at which it became due. Returns
   * whether anything has become due.
   */
  advance(now: number, time: number, onDue: (message: OpenMessage, at: number) => void): boolean {
    if (this.#startedAt !== null) this.#checkInherited(time - (now - this.#startedAt), time);
    this.#hasFired = false;
    const isAnyDue = this.#nextDueAt <= time;
    if (this.#matchDueAt <= time) this.forgetNextMatch();
    for (let dueAt = this.queue.nextDueAt; dueAt <= time; dueAt = this.queue.nextDueAt)
      onDue(this.queue.takeDue(time) as OpenMessage, now - (time - dueAt));
    return isAnyDue;
  }

  /** An earlier master may have stored no due time, or one from a clock that was far ahead. */
  #checkInherited(startTime: number, time: number): void {
    this.#startedAt = null;
    for (const message of this.queue.list()) {
      const { dueAt, snoozedUntil, attempts } = message;
      const latest = time + (dueAt === snoozedUntil ? DELAY_MS_MAX : NACK_DELAY_MS_MAX);
      if (dueAt === 0)
        this.queue.set(message, startTime + computeRetryDelay(this.#state.settings, attempts));
      else if (dueAt > latest) this.queue.set(message, latest);
    }
  }

  get #nextDueAt(): number {
    return Math.min(this.queue.nextDueAt, this.#matchDueAt);
  }

  setTimer(now: number, time: number): void {
    const waitMs = this.#nextDueAt - time;
    this.#timerAt =
      waitMs === Number.POSITIVE_INFINITY
        ? waitMs
        : now + Math.min(Math.max(waitMs, TIMER_MIN_MS), TIMER_MAX_MS);
  }

  /** Returns whether the timer has fired now. The next pull sets it again. */
  fire(now: number): boolean {
    if (now < this.#timerAt) return false;
    this.#timerAt = Number.POSITIVE_INFINITY;
    this.#hasFired = true;
    return true;
  }
}
