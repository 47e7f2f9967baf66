/**
 * Which messages a reset or a replay delivers again under their earlier idempotency keys. Such a message may
 * have a result already, and retention removes that result with its key soon after the message. So the master
 * takes a further result only while the message is retained; see `core/result-input.ts`.
 */
import type { Log } from '../../core/log/log.ts';
import { hashToPrefix } from '../delivery/idempotency-keys.ts';
import { findKeyTag } from '../search/key-filter.ts';
import {
  type ConsumerState,
  findFloor,
  type ReplayedRange,
  type ResetRecord,
} from '../table/state.ts';

/** Beyond this many unfinished ranges, the two oldest become one range of all order keys. */
export const REPLAYED_RANGES_MAX = 128;

/** `record` with the ranges of a consumer that now moves back over `range`. */
export function addReplayedRange(
  record: ResetRecord,
  state: ConsumerState,
  range: ReplayedRange,
): ResetRecord {
  const floor = findFloor(state);
  const unfinished = (state.reset?.replayed ?? []).filter(({ before }) => before > floor);
  const ranges = [...unfinished, range].filter(isNotEmpty);
  if (ranges.length > REPLAYED_RANGES_MAX) {
    const [a, b] = ranges.splice(0, 2) as [ReplayedRange, ReplayedRange];
    ranges.unshift({ from: Math.min(a.from, b.from), before: Math.max(a.before, b.before) });
  }
  return withRanges(record, ranges);
}

/** `record` without the messages from `from` on, which get new idempotency keys. */
export function clipReplayedRanges(record: ResetRecord, from: number): ResetRecord {
  const clip = (range: ReplayedRange) => ({ ...range, before: Math.min(range.before, from) });
  return withRanges(record, (record.replayed ?? []).map(clip).filter(isNotEmpty));
}

/** Whether a delivery of `seq` is marked as `replayed`. May read that entry. */
export function isInReplayedRange(
  { reset, settings }: ConsumerState,
  log: Pick<Log, 'tagsAt'>,
  seq: number,
): boolean {
  let hashOfEntry: string | undefined;
  for (const { from, before, orderKeyHash } of reset?.replayed ?? []) {
    if (seq < from || seq >= before) continue;
    if (orderKeyHash === undefined) return true;
    hashOfEntry ??= hashToPrefix(findKeyTag(log.tagsAt(seq), settings.orderBy as string) ?? '');
    if (orderKeyHash === hashOfEntry) return true;
  }
  return false;
}

function isNotEmpty({ from, before }: ReplayedRange): boolean {
  return from < before;
}

function withRanges({ replayed: _, ...rest }: ResetRecord, replayed: ReplayedRange[]): ResetRecord {
  return replayed.length === 0 ? rest : { ...rest, replayed };
}
