/**
 * Decides how many messages a worker requests, and which of them it keeps. It has no clock and no I/O; times are
 * arguments, in ms.
 *
 * - While there is a backlog, a worker prefetches the messages that it will finish soon, and releases them if it
 *   cannot start them. An idle worker takes only as many as it has free slots, so idle workers share a burst.
 * - A crash costs an attempt of every message that the worker holds. A message is therefore called critical if it may
 *   cause a crash (`timedOut`) or cannot afford one (its last attempt), and is never held together with prefetched
 *   messages. If both apply, it runs alone. A crash still makes a dead letter of any last attempt that its process
 *   was running or receiving, so a `concurrency` above 1 needs at least two attempts.
 * - With `maxAttempts: 1` every message is critical. Each then costs a round trip to a majority, unless a higher
 *   `concurrency` shares that cost. Two attempts and a `PermanentError` avoid it, if a message may run again after
 *   a crash or a timeout.
 * - The master paces the deliveries of a consumer that has a rate limit. A message that waited in the worker would
 *   start too close to the next one, so the worker then holds only what it can start.
 */
import { IN_FLIGHT_MAX } from '../../../protocol/consumers/limits.ts';
import type { Fetched } from './queue.ts';
import type { ConsumerInfo, Delivery } from './types.ts';

/** A worker prefetches as many messages as it finishes in this time, in ms. */
const PREFETCH_MS = 100;
/** A pull prefetches at most this share of `maxInFlight`, which leaves messages for other workers. */
const PREFETCH_SHARE = 1 / 4;
/** Prefetched messages that have not started after this long are released, in ms. */
const PREFETCH_AGE_MS_MAX = 1000;
/** A message is not started once this share of its ack timeout has passed. */
const START_SHARE_MAX = 2 / 3;

type Limits = Pick<ConsumerInfo, 'ackTimeoutMs' | 'maxAttempts' | 'maxInFlight'>;

/** The state of a worker that has no fetch in flight. */
export interface WorkerState {
  /** The number of occupied slots. */
  readonly running: number;
  /** The number of messages that have not started. */
  readonly queued: number;
  readonly isPaced: boolean;
  /** Whether the worker has a pull stream whose node supports `maxAfterWait`. */
  readonly knowsMaxAfterWait: boolean;
}

export interface FetchPlan {
  readonly max: number;
  /** Whether the fetch is a long poll. */
  readonly waits: boolean;
  /** A lower `max` that applies once the fetch has had to wait. */
  readonly maxAfterWait?: number;
}

export function isCritical({ timedOut, attempt }: Delivery, { maxAttempts }: Limits): boolean {
  return timedOut === true || attempt >= maxAttempts;
}

/** Whether messages that have been queued for this long must be released to other workers. */
export function hasWaitedTooLong(queuedMs: number, { ackTimeoutMs }: Limits): boolean {
  return queuedMs > Math.min(PREFETCH_AGE_MS_MAX, ackTimeoutMs / 3);
}

/** Whether a message that was delivered this long ago could expire before its first extension. */
export function isTooLateToStart(deliveredAgoMs: number, { ackTimeoutMs }: Limits): boolean {
  return deliveredAgoMs > START_SHARE_MAX * ackTimeoutMs;
}

export class PrefetchPolicy {
  readonly #concurrency: number;
  /** The moving average of the time that a message occupies a slot, in ms. */
  #meanMs = Number.POSITIVE_INFINITY;
  /** Whether the last fetch returned as many messages as it requested, fewer, or none. */
  #lastFetch: 'full' | 'partial' | 'empty' = 'full';
  /** Whether the worker may hold a critical message, or get one next. It then does not prefetch. */
  #isCautious = false;
  /** Until this time, the worker fetches only when no handler is running. */
  #aloneUntil = 0;

  constructor(concurrency: number) {
    this.#concurrency = concurrency;
  }

  /** Records how long a message has occupied its slot. */
  noteHandled(elapsedMs: number): void {
    const tookMs = Math.max(elapsedMs, 0.001);
    const isKnown = this.#meanMs !== Number.POSITIVE_INFINITY;
    this.#meanMs = isKnown ? this.#meanMs + (tookMs - this.#meanMs) / 8 : tookMs;
  }

  /** Stops prefetching until a handler has finished. */
  resetEstimate(): void {
    this.#meanMs = Number.POSITIVE_INFINITY;
  }

  /** Records that a fetch has returned `count` messages. */
  noteFetched({ max, waits }: FetchPlan, count: number, elapsedMs: number): void {
    // After an idle period, handlers may be slower than before, and the prefetch would take the whole burst.
    if (waits && elapsedMs > PREFETCH_MS) this.resetEstimate();
    this.#lastFetch = count >= max ? 'full' : count > 0 ? 'partial' : 'empty';
  }

  /** Plans a fetch for the free slots, and ahead once the queue has at most half of the prefetch target; null if none is due. */
  planFetch(state: WorkerState, limits: Limits, now: number): FetchPlan | null {
    const { running, queued, isPaced, knowsMaxAfterWait } = state;
    if (running + queued > 0 && now < this.#aloneUntil) return null;
    this.#aloneUntil = 0;
    const limit = Math.floor(limits.maxInFlight * PREFETCH_SHARE);
    // A pull that has waited never prefetches: it would take a burst of messages from other idle workers.
    const mayPrefetch =
      this.#lastFetch !== 'empty' && !this.#isCautious && !isPaced && limits.maxAttempts !== 1;
    const prefetch = mayPrefetch
      ? Math.min(limit, Math.floor((this.#concurrency * PREFETCH_MS) / this.#meanMs))
      : 0;
    if (queued > prefetch / 2) return null;
    const free = this.#concurrency - running;
    const max = Math.min(IN_FLIGHT_MAX, Math.max(free, Math.min(limit, free + prefetch - queued)));
    if (max <= 0) return null;
    // With a rate limit, a full fetch does not suggest that another message is ready.
    if (isPaced || (prefetch === 0 && this.#lastFetch !== 'full')) return { max, waits: true };
    // One pull either prefetches from a backlog, or is the long poll that would follow.
    if (free > 0 && knowsMaxAfterWait)
      return { max, waits: true, maxAfterWait: Math.min(free, max) };
    return { max, waits: false };
  }

  /**
   * Returns `all` if no fetched message is critical. Otherwise it returns the critical messages that can start now,
   * and the worker must release all others that have not started.
   * @param slots the occupied slots
   */
  admit(
    { messages, receivedAt }: Pick<Fetched, 'messages' | 'receivedAt'>,
    slots: ReadonlySet<{ readonly isCritical: boolean }>,
    limits: Limits,
  ): 'all' | ReadonlySet<Delivery> {
    const critical = messages.filter((entry) => isCritical(entry, limits));
    if (critical.length === 0) {
      if (this.#isCautious && messages.length > 0)
        this.#isCautious = [...slots].some((slot) => slot.isCritical);
      return 'all';
    }
    this.#isCautious = true;
    const { maxAttempts, ackTimeoutMs } = limits;
    const runsAlone = critical.some(({ timedOut, attempt }) => timedOut && attempt >= maxAttempts);
    const room = runsAlone ? Number(slots.size === 0) : this.#concurrency - slots.size;
    // After releasing a message for lack of room, the worker lets its handlers finish. It fetches again after an
    // ack timeout, because another worker may have taken the message. If the message comes back, the wait starts
    // over, so it can last as long as the slowest handler.
    if (runsAlone)
      this.#aloneUntil = room > 0 ? Number.POSITIVE_INFINITY : receivedAt + ackTimeoutMs;
    return new Set(critical.slice(0, room));
  }
}
