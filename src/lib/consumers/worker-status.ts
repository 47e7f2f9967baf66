/** The part of a consumer's status that only the master has: whether the workers keep up, and what fails. */

import { unlessDamaged } from '../core/log/cold-log.ts';
import type { Consumer } from './consumer.ts';
import type { MeteredLog } from './metered-log.ts';
import { DELAYED, type OpenMessage, READY } from './state.ts';

/**
 * How many turns one request searches the log behind blocked messages. `readyLagMs` is then a lower bound, and the
 * next request continues.
 */
export const SEARCH_TURNS_MAX = 20;

/** How many further matches are examined if the first has waited for its key until recently. */
const PEEKED_MAX = 100;

export interface WorkerStatus {
  /** How long the oldest message that a worker could take has waited; 0 if there is none. */
  readonly readyLagMs: number;
  readonly lastPullAgoMs: number;
  /** The messages that have failed, and wait for their next attempt. */
  readonly retrying: number;
  /** Whether a rate limit holds back a message that is otherwise ready. */
  readonly rateLimited: boolean;
}

export interface StatusRequest {
  readonly committed: number;
  readonly now: number;
  /** The wall-clock time in ms since 1970. */
  readonly time: number;
  /** How often this request has thrown `Paused`. */
  readonly turn: number;
}

/** May throw `Paused`. Damage in the log hides only the messages that have not been taken from it. */
export function readWorkerStatus(
  consumer: Consumer,
  request: StatusRequest,
  log: MeteredLog,
): WorkerStatus {
  const { state, activity, rates } = consumer;
  const { now, time, turn } = request;
  const mayDeliver = !state.paused && !consumer.isStopped;
  const search = () => measureUnopened(consumer, request, log);
  const maySearch = mayDeliver && turn < SEARCH_TURNS_MAX;
  const nextWaitMs = maySearch ? unlessDamaged(search, () => undefined) : undefined;
  const { delayMs } = state.settings;
  const firstEarly = delayMs ? log.firstSince(time - delayMs + 1) : Number.POSITIVE_INFINITY;
  let longestMs = nextWaitMs ?? -1;
  let waitsForKey = false;
  let retrying = 0;
  for (const message of state.open.values()) {
    if (isRetrying(message)) retrying += 1;
    const waitMs = consumer.measureWait(message, now, time);
    if (!mayDeliver || waitMs < 0 || message.seq >= firstEarly) continue;
    const sinceSlotMs = now - consumer.findKeySlot(message.seq);
    waitsForKey ||= sinceSlotMs < 0;
    longestMs = Math.max(longestMs, Math.min(waitMs, sinceSlotMs));
  }
  log.countVisits(state.open.size);
  return {
    readyLagMs: Math.floor(Math.max(0, Math.min(longestMs, now - consumer.lagRestartedAt))),
    lastPullAgoMs: Math.floor(activity.measureIdleMs(now)),
    retrying,
    rateLimited: waitsForKey || (longestMs >= 0 && rates.isLimiting(now)),
  };
}

/** The longest wait of the matches that the consumer has not passed; undefined if a worker could take none. */
function measureUnopened(
  consumer: Consumer,
  { committed, now, time }: StatusRequest,
  log: MeteredLog,
): number | undefined {
  const first = consumer.seekUnblocked(committed, now, time, log);
  if (first === undefined) return undefined;
  let longestMs = 0;
  for (const seq of listMatches(consumer, first, committed, log)) {
    const { dueAt, keyWaitEnd } = consumer.describeMatch(seq, log);
    // An entry without a time has no known wait.
    const dueMs = dueAt === 0 ? 0 : time - dueAt;
    longestMs = Math.max(longestMs, Math.min(dueMs, now - keyWaitEnd));
    // No later match has been due for longer.
    if (dueMs <= longestMs) break;
  }
  return longestMs;
}

function* listMatches({ filter }: Consumer, first: number, committed: number, log: MeteredLog) {
  yield first;
  if (filter !== null) yield* log.search(filter, first + 1, committed, PEEKED_MAX)[0];
  else
    for (let seq = first + 1; seq <= Math.min(committed, first + PEEKED_MAX); seq += 1) yield seq;
}

function isRetrying({ status, attempts, dueAt, snoozedUntil }: OpenMessage): boolean {
  const isSnoozed = snoozedUntil > 0 && dueAt === snoozedUntil;
  return attempts > 0 && (status === READY || (status === DELAYED && !isSnoozed));
}
