/**
 * Measures how long the messages of one consumer have waited for a worker. A wait for a delay does not
 * count, nor does a wait for an order key or a key's rate while workers are idle.
 * `now` is the core's monotonic clock, and `time` is the wall clock.
 */

import { OPEN_MAX } from '../../../protocol/consumers/limits.ts';
import type { TagFilter } from '../../../protocol/tags/tags.ts';
import { unlessDamaged } from '../../core/log/cold-log.ts';
import type { DueTimes } from '../delivery/due-times.ts';
import type { RateLimits } from '../delivery/rate-limits.ts';
import type { ReadyQueue } from '../delivery/ready-queue.ts';
import type { Matches } from '../search/matches.ts';
import { catchStop, type MeteredLog, Paused } from '../search/metered-log.ts';
import type { ConsumerState, OpenMessage } from '../table/state.ts';

/**
 * How many turns one request searches the log behind blocked messages. `readyLagMs` is then a lower bound, and the
 * next request continues.
 */
export const SEARCH_TURNS_MAX = 20;

/** How many further matches are examined if the first has waited for its key until recently. */
const PEEKED_MAX = 100;

export interface StatusRequest {
  readonly committed: number;
  readonly now: number;
  /** The wall-clock time in ms since 1970. */
  readonly time: number;
  /** How often this request has thrown `Paused`. */
  readonly turn: number;
}

export interface LagStatus {
  /** How long the oldest message that a worker could take has waited; 0 if there is none. */
  readonly readyLagMs: number;
  /** Whether a rate limit holds back a message that is otherwise ready. */
  readonly rateLimited: boolean;
}

/** The public members of `Consumer` that a measurement needs. */
interface MeasuredConsumer {
  readonly state: ConsumerState;
  readonly matches: Matches;
  readonly rates: RateLimits;
  readonly isStopped: boolean;
  readonly mayOpen: boolean;
  expire(now: number): void;
  wake(): void;
}

/** The private parts of the consumer that a measurement needs. */
interface ConsumerParts {
  readonly ready: ReadyQueue;
  readonly dueTimes: DueTimes;
  /** Advances past the next match, at `seq`, as a pull does. */
  passMatch(seq: number, log: MeteredLog): void;
}

/** The progress of a search for the matches after `first`. It covers only committed entries, so it stays valid. */
interface Peek {
  readonly filter: TagFilter;
  readonly first: number;
  /** All matches after `first`, up to `searchedTo`; at most `PEEKED_MAX`. */
  readonly seqs: number[];
  searchedTo: number;
}

export class ReadyLag {
  readonly #consumer: MeasuredConsumer;
  readonly #parts: ConsumerParts;
  #restartedAt = Number.NEGATIVE_INFINITY;
  #passedAt = Number.NEGATIVE_INFINITY;
  /** The keys whose open message has been finished since `#passedAt`, without a successor. */
  readonly #freedAt = new Map<string, number>();
  #peek: Peek | null = null;

  constructor(consumer: MeasuredConsumer, parts: ConsumerParts) {
    this.#consumer = consumer;
    this.#parts = parts;
  }

  /** No message has waited for a worker before now, as at the creation, a resume or a replay. */
  restart(now: number): void {
    this.#restartedAt = now;
  }

  /** A pull has advanced the consumer's position past `seq`. With `orderBy`, it has just accessed that entry. */
  recordPass(seq: number, now: number, time: number, log: MeteredLog): void {
    const { state, matches } = this.#consumer;
    this.#passedAt = now;
    if (this.#freedAt.size > 0) this.#freedAt.clear();
    const opened = matches.orderKeys && state.open.get(seq);
    // It may be opened long before its turn, and has waited in the log too.
    if (opened) this.#parts.ready.backdate(opened, now - this.#measureDue(seq, time, log));
  }

  recordFreedKey(key: string, now: number): void {
    if (this.#freedAt.size < OPEN_MAX) this.#freedAt.set(key, now);
  }

  /** May throw `Paused`. Damage in the log hides only the messages that have not been taken from it. */
  measure(request: StatusRequest, log: MeteredLog): LagStatus {
    const { state, matches, rates, isStopped } = this.#consumer;
    const { now, time, turn } = request;
    const mayDeliver = !state.paused && !isStopped;
    const search = () => this.#measureUnopened(request, log);
    const maySearch = mayDeliver && turn < SEARCH_TURNS_MAX;
    const nextWaitMs = maySearch ? unlessDamaged(search, () => undefined) : undefined;
    const { delayMs } = state.settings;
    const firstEarly = delayMs ? log.firstSince(time - delayMs + 1) : Number.POSITIVE_INFINITY;
    let longestMs = nextWaitMs ?? -1;
    let waitsForKey = false;
    let oldestUntried = Number.POSITIVE_INFINITY;
    for (const message of state.open.values()) {
      const waitMs = this.measureWait(message, now, time);
      if (!mayDeliver || waitMs < 0 || message.seq >= firstEarly) continue;
      const sinceSlotMs = now - rates.findKeySlot(matches.limitedKeys?.findKey(message.seq));
      waitsForKey ||= sinceSlotMs < 0;
      longestMs = Math.max(longestMs, Math.min(waitMs, sinceSlotMs));
      const isUntried = message.attempts === 0 && message.snoozedUntil === 0;
      if (isUntried && sinceSlotMs >= 0) oldestUntried = Math.min(oldestUntried, message.seq);
    }
    log.countVisits(state.open.size);
    if (maySearch && matches.orderKeys !== null && log.isRetained(oldestUntried)) {
      const measureTurns = () => this.#measureTurns(oldestUntried, request, log);
      const turnsMs = unlessDamaged(measureTurns, () => 0);
      longestMs = Math.max(longestMs, turnsMs);
    }
    return {
      readyLagMs: Math.floor(Math.max(0, Math.min(longestMs, now - this.#restartedAt))),
      rateLimited: waitsForKey || (longestMs >= 0 && rates.isLimiting(now)),
    };
  }

  /** How long an open message has been due, in ms, whatever its key's rate. Negative if it is not. */
  measureWait(message: OpenMessage, now: number, time: number): number {
    const since = this.#parts.ready.findSince(message);
    if (since !== undefined) return Math.max(0, now - since);
    // A due time of 0 is unknown until the first pull.
    return time - (this.#parts.dueTimes.queue.get(message) || Number.POSITIVE_INFINITY);
  }

  /**
   * How long the ready message at `seq` has been due while the workers were never out of work. When keys take
   * turns, each message is ready for only one rotation, however far the workers are behind.
   */
  #measureTurns(seq: number, { now, time }: StatusRequest, log: MeteredLog): number {
    log.access(seq);
    return Math.min(this.#measureDue(seq, time, log), now - this.#parts.ready.busySince);
  }

  /** How long an entry that the caller has accessed has been due. An entry without a time has no known wait. */
  #measureDue(seq: number, time: number, log: MeteredLog): number {
    return Math.max(0, time - (this.#parts.dueTimes.readLoadedDueTime(seq, log) || time));
  }

  /** The longest wait of the matches that the consumer has not passed; undefined if a worker could take none. */
  #measureUnopened(request: StatusRequest, log: MeteredLog): number | undefined {
    const { committed, now, time, turn } = request;
    const first = this.#seekUnblocked(request, log);
    if (first === undefined) return undefined;
    let longestMs = 0;
    const stop = catchStop(() => {
      for (const seq of this.#listMatches(first, committed, log)) {
        log.access(seq);
        const dueMs = this.#measureDue(seq, time, log);
        longestMs = Math.max(longestMs, Math.min(dueMs, now - this.#findKeyWaitEnd(seq, log)));
        // No later match has been due for longer.
        if (dueMs <= longestMs) break;
      }
    });
    // After damage or in the last turn, the matches that were examined give a lower bound.
    if (stop instanceof Paused && turn + 1 < SEARCH_TURNS_MAX) throw stop;
    return longestMs;
  }

  /** Yields `first` and up to `PEEKED_MAX` further matches. Searches only as far as the caller iterates. */
  *#listMatches(first: number, committed: number, log: MeteredLog): Generator<number> {
    const { filter } = this.#consumer.matches;
    yield first;
    if (filter === null) {
      for (let seq = first + 1; seq <= Math.min(committed, first + PEEKED_MAX); seq += 1) yield seq;
      return;
    }
    if (this.#peek?.filter !== filter || this.#peek.first !== first)
      this.#peek = { filter, first, seqs: [], searchedTo: first };
    const peek = this.#peek;
    yield* peek.seqs;
    // One step ends with its block or chunk, even if it has found no match.
    while (peek.seqs.length < PEEKED_MAX && peek.searchedTo < committed) {
      const limit = PEEKED_MAX - peek.seqs.length;
      const [seqs, searchedTo] = log.search(filter, peek.searchedTo + 1, committed, limit);
      peek.seqs.push(...seqs);
      peek.searchedTo = searchedTo;
      yield* seqs;
    }
  }

  /**
   * The next match that does not wait for its key now, if the consumer may open it. Passes those that do, as
   * a pull would, so that no later request examines them again.
   */
  #seekUnblocked({ committed, now, time }: StatusRequest, log: MeteredLog): number | undefined {
    const consumer = this.#consumer;
    const { state, matches } = consumer;
    consumer.expire(now);
    matches.limitedKeys?.readAllKeys(log);
    while (consumer.mayOpen) {
      const seq = matches.cursor.seek(committed, log);
      if (seq === undefined) break;
      const dueAt = this.#parts.dueTimes.readDueTime(seq, log);
      const keyWaitEnd = this.#findKeyWaitEnd(seq, log);
      if (dueAt > time && state.settings.delayMs > 0) break;
      if (keyWaitEnd <= now) return seq;
      this.#parts.passMatch(seq, log);
      // Only a pull sets the timer for the key's rate.
      if (state.open.has(seq)) consumer.wake();
    }
    return undefined;
  }

  /**
   * Until when a match that the consumer has not passed waits for its key, on the monotonic clock. Infinity
   * while the key has an open message.
   */
  #findKeyWaitEnd(seq: number, log: MeteredLog): number {
    const { matches, rates } = this.#consumer;
    const key = matches.orderKeys?.readTag(seq, log);
    if (key === undefined) return Number.NEGATIVE_INFINITY;
    if (matches.findOpenSeq(key, log) !== undefined) return Number.POSITIVE_INFINITY;
    const keySlot = rates.findKeySlot(key);
    const end = Math.max(this.#freedAt.get(key) ?? keySlot, keySlot);
    // If pulls have taken earlier matches since then, this match has waited for a worker anyway.
    return end >= this.#passedAt ? end : Number.NEGATIVE_INFINITY;
  }
}
