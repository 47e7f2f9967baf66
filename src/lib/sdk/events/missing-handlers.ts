/** Postpones the jobs for which a worker has no handler, until another worker has had an hour to appear. */

import { Snooze } from '../client/consume/handler-errors.ts';
import type { ConsumeOptions, Delivery } from '../client/consume/types.ts';
import { TYPE_LENGTH_MAX } from './invalid-event.ts';

const SNOOZE_MS = 2000;
/** Each delivery counts toward `maxPerMinute`, so postponed messages return at only this share of that rate. */
const RATE_SHARE = 0.1;
const SNOOZE_MS_MAX = 60_000;
/** After a job has been postponed for this long, it fails, in ms. */
const POSTPONE_MS_MAX = 60 * 60 * 1000;
/** A consumer has at most this many snoozed messages, so older records are of finished jobs. */
const WAITS_MAX = 30_000;
/** Further types share one warning. */
const TYPES_MAX = 1000;

/** The state of a job after its last delivery to this worker. */
interface Wait {
  /** When this worker first postponed the job. Its age would also include a delay or a backlog. */
  readonly since: number;
  readonly nextAttempt: number;
}

export class MissingHandlers {
  /** By seq, in the order of the deliveries. */
  readonly #waits = new Map<number, Wait>();
  readonly #warnedTypes = new Set<string | null>();
  readonly #warn: (text: string) => void;
  /** The time between the returns of two postponed messages, in ms. */
  readonly #spacingMs: number;
  #lastReturnAt = 0;

  constructor(warn: (text: string) => void, { maxPerMinute = 0 }: ConsumeOptions = {}) {
    this.#warn = warn;
    this.#spacingMs = maxPerMinute > 0 ? 60_000 / maxPerMinute / RATE_SHARE : 0;
  }

  /** Returns the error that a job of this type must throw: a Snooze, or an ordinary failure. */
  postpone(type: string, { seq, attempt }: Pick<Delivery, 'seq' | 'attempt'>): Error {
    const now = Date.now();
    const name = type.slice(0, TYPE_LENGTH_MAX);
    this.#warnOnce(type, name);
    const last = this.#waits.get(seq);
    // A dead letter that is retried begins its attempts again, and gets a new hour.
    const since = last === undefined || attempt < last.nextAttempt ? now : last.since;
    const fails = now - since >= POSTPONE_MS_MAX;
    this.#record(seq, { since, nextAttempt: attempt + (fails ? 1 : 0) });
    if (!fails) return new Snooze(this.#chooseSnoozeMs(now));
    return new Error(
      `this worker has no handler for '${name}', and the job has waited for an hour; add a handler, or an empty one to skip it`,
    );
  }

  #record(seq: number, wait: Wait): void {
    const waits = this.#waits;
    waits.delete(seq);
    waits.set(seq, wait);
    if (waits.size > WAITS_MAX) waits.delete(waits.keys().next().value as number);
  }

  #warnOnce(type: string, name: string): void {
    const types = this.#warnedTypes;
    const fits = name === type && (types.has(type) || types.size < TYPES_MAX);
    const key = fits ? type : null;
    if (types.has(key)) return;
    types.add(key);
    this.#warn(
      `this worker has no handler for '${name}', so such events wait for a worker that has one, and fail after an hour; to skip them, add an empty handler`,
    );
  }

  #chooseSnoozeMs(now: number): number {
    const spacedMs = Math.ceil(this.#lastReturnAt + this.#spacingMs - now);
    const snoozeMs = Math.min(Math.max(spacedMs, SNOOZE_MS), SNOOZE_MS_MAX);
    this.#lastReturnAt = now + snoozeMs;
    return snoozeMs;
  }
}
