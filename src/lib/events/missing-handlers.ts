/** Postpones the jobs for which a worker has no handler, until another worker has had an hour to appear. */
import { type ConsumeOptions, type Delivery, Snooze } from '../../client.ts';
import { TYPE_LENGTH_MAX } from './invalid-event.ts';

const SNOOZE_MS = 2000;
/** Each delivery counts toward `maxPerMinute`, so postponed messages return at only this share of that rate. */
const RATE_SHARE = 0.1;
const SNOOZE_MS_MAX = 60_000;
/** After a job has been postponed for this long, it fails, in ms. */
const POSTPONE_MS_MAX = 60 * 60 * 1000;
/**
 * The time between two deliveries of a job counts only up to this, in ms. The consumer may have been paused, or
 * the job finished and replayed.
 */
const GAP_MS_MAX = 15 * 60 * 1000;
/** A consumer has at most this many snoozed messages, so older records are of finished jobs. */
const WAITS_MAX = 30_000;
/** Further types share one warning. */
const TYPES_MAX = 1000;

type Job = Pick<Delivery, 'seq' | 'attempt' | 'tags' | 'time'>;
type Options = Pick<ConsumeOptions, 'delayMs' | 'maxPerMinute' | 'orderBy'>;

/** The state of a job after its last delivery to this worker. */
interface Wait {
  readonly seq: number;
  readonly deliveredAt: number;
  readonly waitedMs: number;
  readonly nextAttempt: number;
}

export class MissingHandlers {
  /** By order key, or else by seq, in the order of the deliveries. */
  readonly #waits = new Map<string | number, Wait>();
  readonly #warnedTypes = new Set<string | null>();
  readonly #warn: (text: string) => void;
  readonly #options: Options;
  /** The time between the returns of two postponed messages, in ms. */
  readonly #spacingMs: number;
  #lastReturnAt = 0;

  constructor(warn: (text: string) => void, options: Options = {}) {
    const { maxPerMinute = 0 } = options;
    this.#warn = warn;
    this.#options = options;
    this.#spacingMs = maxPerMinute > 0 ? 60_000 / maxPerMinute / RATE_SHARE : 0;
  }

  /** Returns the error that a job of this type must throw: a Snooze, or an ordinary failure. */
  postpone(type: string, job: Job): Error {
    const now = Date.now();
    const name = type.slice(0, TYPE_LENGTH_MAX);
    this.#warnOnce(type, name);
    const { orderBy } = this.#options;
    const key = (orderBy && job.tags?.find((tag) => tag.startsWith(orderBy))) || job.seq;
    const waitedMs = this.#computeWaitedMs(job, this.#waits.get(key), now);
    const fails = waitedMs >= POSTPONE_MS_MAX;
    const nextAttempt = job.attempt + (fails ? 1 : 0);
    this.#record(key, { seq: job.seq, deliveredAt: now, waitedMs, nextAttempt });
    if (!fails) return new Snooze(this.#chooseSnoozeMs(now));
    return new Error(
      `this worker has no handler for '${name}', and the job has waited for an hour; add a handler, or an empty one to skip it`,
    );
  }

  /** How long the job has waited for a handler. Its age would also include a delay, a backlog or a replay. */
  #computeWaitedMs({ seq, attempt, time }: Job, last: Wait | undefined, now: number): number {
    if (last === undefined || seq < last.seq) return 0;
    const gapMs = Math.max(0, now - last.deliveredAt);
    const waitedMs = last.waitedMs + Math.min(gapMs, GAP_MS_MAX);
    // A dead letter that is retried begins its attempts again, and gets a new hour.
    if (seq === last.seq) return attempt < last.nextAttempt ? 0 : waitedMs;
    // The wait behind a job that has just failed counts too, or each job would block its order key for an hour.
    const followsFailure = waitedMs >= POSTPONE_MS_MAX && gapMs <= GAP_MS_MAX;
    if (!followsFailure || !time) return 0;
    return Math.max(0, now - Date.parse(time) - (this.#options.delayMs ?? 0));
  }

  #record(key: string | number, wait: Wait): void {
    const waits = this.#waits;
    waits.delete(key);
    waits.set(key, wait);
    if (waits.size > WAITS_MAX) waits.delete(waits.keys().next().value as string | number);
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
