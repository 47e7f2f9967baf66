/** Computes what `GET /consumers` reports, from the replicated state and the log, on any node. */

import { BACKLOG_MAX } from '../../../protocol/consumers/limits.ts';
import { unlessDamaged } from '../../core/log/cold-log.ts';
import { Consumer, type ConsumerHost } from '../consumer.ts';
import type { MeteredLog } from '../search/metered-log.ts';
import type { ConsumerState } from '../table/state.ts';
import type { DelayedCount } from './delayed-count.ts';

export interface ConsumerCounts {
  /** Unfinished messages that are neither in flight nor dead, up to `BACKLOG_MAX`. */
  readonly backlog: number;
  readonly inFlight: number;
  readonly dead: number;
  readonly skipped: number;
  /**
   * The earliest time at which an unfinished message was or will be due, apart from the delays after nacks;
   * 0 if there is none.
   */
  readonly oldestTime: number;
}

const ignore = () => {};

/** Receives the changes of a copy, which are not replicated. */
const NO_HOST: Omit<ConsumerHost, 'mayOpen' | 'makeErrorRoom' | 'snoozed' | 'deriveIdPrefix'> = {
  changed: ignore,
  addOpen: ignore,
  addErrorLength: ignore,
  scheduleTick: ignore,
};

/** A copy of a consumer, only for counting. A node that is not the master must not change its table. */
export function copyConsumer(state: ConsumerState, log: MeteredLog): Consumer {
  log.spend(state.open.size);
  return new Consumer({ ...state, open: new Map(state.open) }, NO_HOST as ConsumerHost, 0);
}

/**
 * Counts the matches up to `committed` that are not counted yet, but none after a damaged range. Throws
 * a `DamagedError` only if it is transient.
 */
export function completeCount(
  consumer: Consumer,
  committed: number,
  log: MeteredLog,
  delayed?: DelayedCount,
): void {
  unlessDamaged(
    () => {
      consumer.matches.count(committed, log);
      delayed?.complete(consumer.matches.filter, committed, log);
    },
    (damage) => {
      if (damage.isTransient) throw damage;
    },
  );
}

/** The counts so far. Reads at most one block. Without `completeCount`, `backlog` is a lower bound. */
export function readCounts(consumer: Consumer, committed: number, log: MeteredLog): ConsumerCounts {
  const { open, skipped } = consumer.state;
  const { inFlight, dead } = consumer;
  const { cursor, filter, waiting } = consumer.matches;
  const first = Math.max(cursor.nextMatch, log.log.start);
  const ahead = filter === null ? Math.max(0, committed + 1 - first) : consumer.state.ahead;
  const oldestTime = findOldestDueTime(consumer.state, ahead > 0 ? first : 0, log);
  log.countVisits(open.size);
  const backlog = Math.min(open.size - inFlight - dead + waiting + ahead, BACKLOG_MAX);
  return { backlog, inFlight, dead, skipped, oldestTime };
}

/** @param nextMatch the first match that the consumer has not passed; 0 if there is none */
function findOldestDueTime(state: ConsumerState, nextMatch: number, log: MeteredLog): number {
  let oldest = nextMatch || Number.POSITIVE_INFINITY;
  let dueAt = Number.POSITIVE_INFINITY;
  for (const { seq, snoozedUntil } of state.open.values()) {
    if (snoozedUntil > 0) dueAt = Math.min(dueAt, snoozedUntil);
    else oldest = Math.min(oldest, seq);
  }
  const time = log.isRetained(oldest) ? log.access(oldest).newestTimeAt(oldest) : 0;
  if (time > 0) dueAt = Math.min(dueAt, time + state.settings.delayMs);
  return Number.isFinite(dueAt) ? dueAt : 0;
}
