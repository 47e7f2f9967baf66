/** Postpones the event types for which a worker has no handler, until another worker has had an hour to appear. */
import { Snooze } from '../../client.ts';
import { TYPE_LENGTH_MAX } from './invalid-event.ts';

const SNOOZE_MS = 2000;
/** Each delivery counts toward `maxPerMinute`, so postponed messages return at only this share of that rate. */
const RATE_SHARE = 0.1;
const SNOOZE_MS_MAX = 60_000;
/** After a type has been postponed for this long, its messages fail, in ms. */
const POSTPONE_MS_MAX = 60 * 60 * 1000;
/** Snoozed messages return within a minute. If none has for this long, another worker has taken them, in ms. */
const QUIET_MS = 5 * 60 * 1000;
/** Further types share one record and one warning. */
const TYPES_MAX = 1000;

interface Postponed {
  since: number;
  lastAt: number;
  highestSeq: number;
}

export class MissingHandlers {
  readonly #types = new Map<string | null, Postponed>();
  readonly #warn: (text: string) => void;
  /** The time between the returns of two postponed messages, in ms. */
  readonly #spacingMs: number;
  #lastReturnAt = 0;

  constructor(warn: (text: string) => void, maxPerMinute = 0) {
    this.#warn = warn;
    this.#spacingMs = maxPerMinute > 0 ? 60_000 / maxPerMinute / RATE_SHARE : 0;
  }

  /** Returns the error that a message of this type must throw: a Snooze, or an ordinary failure. */
  postpone(type: string, seq: number): Error {
    const now = Date.now();
    const name = type.slice(0, TYPE_LENGTH_MAX);
    const fits = name === type && (this.#types.has(type) || this.#types.size < TYPES_MAX);
    const key = fits ? type : null;
    const record = this.#types.get(key) ?? { since: now, lastAt: now, highestSeq: seq };
    if (!this.#types.has(key)) {
      this.#types.set(key, record);
      this.#warn(
        `this worker has no handler for '${name}', so such events wait for a worker that has one, and fail after an hour; to skip them, add an empty handler`,
      );
    }
    // A type that was postponed during one deploy gets a full hour in the next.
    const hasFailed = record.lastAt - record.since >= POSTPONE_MS_MAX;
    if (!hasFailed && seq > record.highestSeq && now - record.lastAt > QUIET_MS) record.since = now;
    record.lastAt = now;
    record.highestSeq = Math.max(record.highestSeq, seq);
    if (now - record.since < POSTPONE_MS_MAX) return new Snooze(this.#chooseSnoozeMs(now));
    return new Error(
      `this worker has no handler for '${name}', and has postponed that type for an hour; add a handler, or an empty one to skip it`,
    );
  }

  #chooseSnoozeMs(now: number): number {
    const spacedMs = Math.ceil(this.#lastReturnAt + this.#spacingMs - now);
    const snoozeMs = Math.min(Math.max(spacedMs, SNOOZE_MS), SNOOZE_MS_MAX);
    this.#lastReturnAt = now + snoozeMs;
    return snoozeMs;
  }
}
