/** The oldest unfinished message of a consumer: its age, and how close retention is to it. */

import type { ConsumerSettings } from '../../../protocol/consumers/settings.ts';
import type { AgeIndex } from '../../core/log/age-index.ts';
import { CHUNK_BYTES } from '../../core/log/chunk.ts';
import type { RetentionLimits } from '../../core/retention.ts';
import type { Consumer } from '../consumer.ts';
import type { Metered, MeteredLog } from '../search/metered-log.ts';
import { findFloor } from '../table/state.ts';

export interface OldestStatus {
  /** The time since its append; 0 if there is none. */
  readonly oldestUnfinishedMs: number;
  /** Reaches 1 when retention drops the message, or begins to wait for it. */
  readonly retentionUsed: number;
}

export interface OldestRequest {
  readonly limits: RetentionLimits;
  readonly ages: AgeIndex;
  readonly now: number;
  /** The wall-clock time in ms since 1970. */
  readonly time: number;
}

/** An amount of the log, in the unit of each limit. */
type Usage = RetentionLimits;

const UNITS = ['messages', 'bytes', 'ms'] as const;

/** Returns its seq, or Infinity. Without `completeCount`, it may miss a match that the consumer has not passed. */
export function findOldestUnfinished({ state, matches }: Consumer, committed: number): number {
  const { filter, nextMatch } = matches.cursor;
  const floor = findFloor(state);
  // Until a new filter is resumed, retention treats the messages that it excludes as unfinished too.
  const isAtFloor = floor < state.next || filter === null || state.tagsAtPause !== undefined;
  if (isAtFloor) return floor <= committed ? floor : Number.POSITIVE_INFINITY;
  return state.ahead > 0 ? nextMatch : Number.POSITIVE_INFINITY;
}

/** Measures the message at `seq` as `Retention` does. Reads at most three blocks, which may be damaged. */
export function beginMeasuringOldest(
  seq: number,
  { delayMs, holdRetention }: ConsumerSettings,
  { limits, ages, now, time }: OldestRequest,
): Metered<OldestStatus> {
  const measureFrom = (from: number, ms: number, log: MeteredLog): Usage => {
    const bytes = limits.bytes === 0 ? 0 : log.log.countBytesFrom(from);
    log.countVisits(bytes / CHUNK_BYTES);
    return { messages: log.log.length + 1 - from, bytes, ms: Math.max(0, Math.floor(ms)) };
  };
  /** The largest used share of a limit that the log reaches within one delay; 0 if the delay fits into all. */
  const measureRisk = (used: Usage, ageMs: number, log: MeteredLog): number => {
    const recent = measureFrom(Math.max(seq + 1, log.firstSince(time - delayMs / 2)), 0, log);
    const isAtRisk = (unit: keyof Usage) => {
      if (unit === 'ms') return delayMs >= limits.ms;
      // In a steady flow the oldest message is always about due, so the rate since its append alone
      // would warn only at the loss.
      return used[unit] * delayMs > limits[unit] * ageMs || 2 * recent[unit] > limits[unit];
    };
    const units = UNITS.filter((unit) => limits[unit] > 0 && isAtRisk(unit));
    return Math.max(0, ...units.map((unit) => used[unit] / limits[unit]));
  };
  // Kept between turns, because a turn can rely on only one block.
  let oldest: { readonly appendedAt: number; readonly used: Usage } | undefined;
  let atRisk: number | undefined;
  return (log) => {
    if (oldest === undefined) {
      const retained = Math.max(seq, log.log.start);
      if (!log.isRetained(retained)) return { oldestUnfinishedMs: 0, retentionUsed: 0 };
      oldest = {
        appendedAt: log.access(retained).newestTimeAt(retained),
        // A message is trimmed once the later messages alone reach a limit.
        used: measureFrom(retained + 1, now - ages.estimateTime(retained), log),
      };
    }
    const { appendedAt, used } = oldest;
    // An entry without a time has no known age, and is due at once.
    const oldestUnfinishedMs = appendedAt === 0 ? 0 : Math.max(0, time - appendedAt);
    const isDelayed = delayMs > 0 && appendedAt > 0;
    atRisk ??= isDelayed && !holdRetention ? measureRisk(used, oldestUnfinishedMs, log) : 0;
    if (isDelayed && oldestUnfinishedMs < delayMs)
      return { oldestUnfinishedMs, retentionUsed: atRisk };
    const sinceDue = isDelayed
      ? measureFrom(log.firstSince(appendedAt + delayMs), used.ms - delayMs, log)
      : used;
    const shares = UNITS.map((unit) =>
      computeShare(limits[unit], used[unit], sinceDue[unit], holdRetention),
    );
    return { oldestUnfinishedMs, retentionUsed: Math.max(atRisk, Math.max(...shares)) };
  };
}

/** The used share of what was left of a limit when the message became due. */
function computeShare(limit: number, used: number, sinceDue: number, isHeld: boolean): number {
  if (limit === 0) return 0;
  const leftWhenDue = limit - (used - sinceDue);
  if (leftWhenDue > 0) return sinceDue / leftWhenDue;
  // The delay alone has reached the limit. With a hold, that is intended.
  return (isHeld ? sinceDue : used) / limit;
}
