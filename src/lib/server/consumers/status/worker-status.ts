/** The part of a consumer's status that only the master has: whether the workers keep up, and what fails. */

import type { Consumer } from '../consumer.ts';
import type { MeteredLog } from '../search/metered-log.ts';
import { DELAYED, type OpenMessage, READY } from '../table/state.ts';
import type { LagStatus, StatusRequest } from './ready-lag.ts';

export interface WorkerStatus extends LagStatus {
  readonly lastPullAgoMs: number;
  /** The messages that have failed, and wait for their next attempt. */
  readonly retrying: number;
}

/** May throw `Paused`. */
export function readWorkerStatus(
  consumer: Consumer,
  request: StatusRequest,
  log: MeteredLog,
): WorkerStatus {
  const { state, activity, readyLag } = consumer;
  const { readyLagMs, rateLimited } = readyLag.measure(request, log);
  const lastPullAgoMs = Math.floor(activity.measureIdleMs(request.now));
  let retrying = 0;
  for (const message of state.open.values()) if (isRetrying(message)) retrying += 1;
  return { readyLagMs, lastPullAgoMs, retrying, rateLimited };
}

function isRetrying({ status, attempts, dueAt, snoozedUntil }: OpenMessage): boolean {
  const isSnoozed = snoozedUntil > 0 && dueAt === snoozedUntil;
  return attempts > 0 && (status === READY || (status === DELAYED && !isSnoozed));
}
