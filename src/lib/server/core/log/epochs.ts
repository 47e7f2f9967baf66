/**
 * A log's epoch list: the seq at which each epoch starts. Two logs that agree on the epoch and
 * writer of an entry agree on all earlier entries, so comparing two lists finds the point of
 * divergence without reading any message (Kafka's KIP-101; Raft's log matching property).
 *
 * A log can have as many epochs as entries, so nothing here scans the list per entry: lookups are
 * binary searches, and two lists are compared in one pass.
 */
import { type Ballot, ballotsCompatible, compareBallots, isSameBallot } from '../ballot.ts';
import { firstWhere } from '../binary-search.ts';

/** An epoch start marker: the entries from `firstSeq` on were written under this ballot. */
export interface EpochStart extends Ballot {
  readonly firstSeq: number;
}

/**
 * Locates a part of an epoch list: `offset` items precede it, and `hasMore` is true if the next
 * frame continues it. `start` is the log start when the list was captured (omitted if 1), because
 * trimming changes the list.
 */
export interface EpochsPart {
  readonly offset: number;
  readonly hasMore: boolean;
  readonly start?: number;
}

/** The `EpochsPart` of a list that is sent in one piece. */
export const WHOLE_LIST: EpochsPart = { offset: 0, hasMore: false };

/** How many epochs start at or before `seq`. */
export function countStarts(starts: readonly EpochStart[], seq: number): number {
  const { length } = starts;
  // Most lookups are for the newest epoch.
  if (length > 0 && (starts[length - 1] as EpochStart).firstSeq <= seq) return length;
  return firstWhere(0, length, (i) => (starts[i] as EpochStart).firstSeq > seq);
}

/** The start that covers the entry at `seq`; undefined if the list begins later. */
export function findEpochStart(starts: readonly EpochStart[], seq: number): EpochStart | undefined {
  return starts[countStarts(starts, seq) - 1];
}

/**
 * The part of the list that a log trimmed to `start` still needs: the epoch of the entry at
 * `start - 1`, which is used to compare logs (Raft's `lastIncludedTerm`); the epoch before that,
 * which is part of a client's position (`log-position.ts`); and all later epochs.
 */
export function startsAfterTrim(starts: readonly EpochStart[], start: number): EpochStart[] {
  return starts.slice(Math.max(0, countStarts(starts, start - 1) - 2));
}

/** The last seq of the epoch that covers `seq`; Infinity for the newest epoch. */
export function endOfStart(starts: readonly EpochStart[], seq: number): number {
  return firstSeqOf(starts, countStarts(starts, seq)) - 1;
}

/**
 * All starts with this epoch number. There are several if racing masters took the same epoch and
 * wrote in turn.
 */
export function startsOfEpoch(starts: readonly EpochStart[], epoch: number): readonly EpochStart[] {
  const first = firstWhere(0, starts.length, (i) => (starts[i] as EpochStart).epoch >= epoch);
  let end = first;
  while (starts[end]?.epoch === epoch) end += 1;
  return starts.slice(first, end);
}

/**
 * The start that covers the entry at `from`, if any, and all later ones that begin at or before
 * `to`.
 */
export function startsWithin(
  starts: readonly EpochStart[],
  from: number,
  to: number,
): readonly EpochStart[] {
  const first = Math.max(0, countStarts(starts, from) - 1);
  return starts.slice(first, countStarts(starts, to));
}

/** The index of this ballot in the list; -1 if it is absent. */
export function indexOfEpoch(starts: readonly EpochStart[], ballot: Ballot): number {
  const isReached = (i: number) => compareBallots(starts[i] as EpochStart, ballot) >= 0;
  const index = firstWhere(0, starts.length, isReached);
  return isSameBallot(starts[index], ballot) ? index : -1;
}

/**
 * The length of the common prefix of two logs, at most `length`, given their epoch lists. The
 * entries before `from` are known to be identical.
 */
export function sharedLength(
  ours: readonly EpochStart[],
  length: number,
  theirs: readonly EpochStart[],
  from = 1,
): number {
  let seq = from;
  let our = Math.max(0, countStarts(ours, seq) - 1);
  let their = 0;
  while (seq <= length) {
    our = scanToSeq(ours, our, seq);
    their = scanToSeq(theirs, their, seq);
    if (!isSame(ours[our], theirs[their], seq)) break;
    seq = Math.min(firstSeqOf(ours, our + 1), firstSeqOf(theirs, their + 1));
  }
  return Math.min(seq - 1, length);
}

/** Whether both lists cover the entry at `seq`, with compatible ballots. */
export function agreeOnEntry(
  ours: readonly EpochStart[],
  theirs: readonly EpochStart[],
  seq: number,
): boolean {
  return isSame(findEpochStart(ours, seq), findEpochStart(theirs, seq), seq);
}

/** The index of the start that covers `seq`, scanning forward from `index`. */
function scanToSeq(starts: readonly EpochStart[], index: number, seq: number): number {
  let at = index;
  while (firstSeqOf(starts, at + 1) <= seq) at += 1;
  return at;
}

function firstSeqOf(starts: readonly EpochStart[], index: number): number {
  return starts[index]?.firstSeq ?? Number.POSITIVE_INFINITY;
}

/** Whether both starts exist, cover `seq` and have compatible ballots. */
function isSame(a: EpochStart | undefined, b: EpochStart | undefined, seq: number): boolean {
  if (a === undefined || b === undefined) return false;
  return a.firstSeq <= seq && b.firstSeq <= seq && ballotsCompatible(a, b);
}
