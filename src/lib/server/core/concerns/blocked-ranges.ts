/** Summarizes the waiting clients for `GET /health`, within fixed limits of size and work. */
import type { BlockedRange } from '../../../protocol/cluster/secondary-health.ts';

/** How many ranges a master reports. */
export const BLOCKED_RANGES_MAX = 100;
/** How many waiters of each write concern are examined. It equals the default of `MAX_WAITING`. */
export const EXAMINED_WAITERS_MAX = 10_000;

interface AwaitedEntries {
  /** The last seq. */
  readonly seq: number;
  /** The number of entries; default 1. */
  readonly count?: number;
}

/**
 * The newest ranges of awaited seqs, ordered by their last seq.
 * @param waitersByW index w - 1 has the waiters for w nodes, sorted by seq
 */
export function mergeBlockedRanges(
  waitersByW: readonly (readonly AwaitedEntries[])[],
): BlockedRange[] {
  return waitersByW
    .flatMap((waiters, index) => mergeNewest(waiters, index + 1))
    .sort((a, b) => a.to - b.to)
    .slice(-BLOCKED_RANGES_MAX);
}

function mergeNewest(waiters: readonly AwaitedEntries[], w: number): BlockedRange[] {
  const ranges: { from: number; to: number; w: number }[] = [];
  for (const { seq, count = 1 } of waiters.toReversed()) {
    const from = seq - count + 1;
    const later = ranges.at(-1);
    if (later !== undefined && seq + 1 >= later.from) later.from = Math.min(later.from, from);
    else if (ranges.length === BLOCKED_RANGES_MAX) break;
    else ranges.push({ from, to: seq, w });
  }
  return ranges;
}
