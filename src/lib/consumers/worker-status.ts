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
  { committed, now, time, turn }: StatusRequest,
  log: MeteredLog,
): WorkerStatus {
  const { state, activity, rates } = consumer;
  const mayDeliver = !state.paused && !consumer.isStopped;
  const search = () => consumer.measureNextMatchWait(committed, now, time, log);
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

function isRetrying({ status, attempts, dueAt, snoozedUntil }: OpenMessage): boolean {
  const isSnoozed = snoozedUntil > 0 && dueAt === snoozedUntil;
  return attempts > 0 && (status === READY || (status === DELAYED && !isSnoozed));
}
