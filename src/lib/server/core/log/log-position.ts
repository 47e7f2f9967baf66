/**
 * Decides whether a client can resume a read on another node: its last entry is in this node's log,
 * this node is behind, or the logs have diverged. Two logs that agree on the ballot of an entry
 * agree on all earlier entries (`epochs.ts`), so a position carries the ballot of the client's last
 * entry and the ballot before that.
 */
import { type Ballot, ballotsCompatible } from '../ballot.ts';
import { type EpochStart, endOfStart, findEpochStart, startsOfEpoch } from './epochs.ts';

/**
 * The last entry that a client received, with its ballot. Writers are identified by a short
 * digest.
 */
export interface LogPosition extends Ballot {
  readonly seq: number;
  /** A digest of the logId. */
  readonly log: string;
  /** The first entry under this ballot. */
  readonly firstSeq: number;
  /** The ballot of the entry before `firstSeq`; epoch 0 if there is none. */
  readonly previous: Ballot;
}

/** Computes the digests used in a `LogPosition`. */
export interface NameDigests {
  log(logId: string): string;
  /** Empty for an unnamed writer. */
  writer(name: string): string;
}

/** The state of the local log that a position is compared with. */
export interface ComparedLog {
  readonly logId: string | null;
  /** The first retained seq. */
  readonly start: number;
  readonly starts: readonly EpochStart[];
  readonly length: number;
  /** How many entries the client may see. */
  readonly visibleLength: number;
}

/**
 * The first seq at which the log may differ from the client's copy. With `trimmed`, earlier
 * entries are no longer retained, so the client may have missed some of them or have different
 * ones.
 */
export interface Reset {
  readonly from: number;
  readonly reason: 'cut' | 'other-log' | 'trimmed';
}

/**
 * Returns `same` if the entry is in this log, and `behind` if this node needs more entries to
 * decide. Otherwise returns a reset whose `from` is never after the first real difference.
 */
export function comparePosition(
  log: ComparedLog,
  position: LogPosition,
  digests: NameDigests,
): 'same' | 'behind' | Reset {
  const newest = log.starts.at(-1);
  // A node that knows only a logId may still join another log.
  if (log.logId === null || newest === undefined) return 'behind';
  if (digests.log(log.logId) !== position.log) return { from: log.start, reason: 'other-log' };
  if (position.seq < log.start - 1) return divergenceReset(log, position.seq + 1);
  const start = findBallotStart(log, position, digests);
  const end = start === undefined ? 0 : lastSeqInEpoch(log, start);
  if (end >= position.seq) return 'same';
  // Unless this node knows a newer ballot, the client's entries may still arrive.
  if (start !== undefined) return start === newest ? 'behind' : divergenceReset(log, end + 1);
  const before = findBallotStart(log, position.previous, digests);
  const matched =
    before === undefined ? 0 : Math.min(lastSeqInEpoch(log, before), position.firstSeq - 1);
  const cannotArrive = newest.epoch > position.epoch || log.visibleLength >= position.seq;
  if (!cannotArrive && !hasDiverged(log, position, before)) return 'behind';
  return divergenceReset(log, matched + 1);
}

/** The reset for a client whose entries match this log before `from`. */
export function divergenceReset({ start }: { readonly start: number }, from: number): Reset {
  return from < start ? { from: start, reason: 'trimmed' } : { from, reason: 'cut' };
}

/**
 * Whether this log has entries that cannot be in any log in which the client's entry follows the
 * ballot `before`. This node is then not behind: its log has diverged, possibly under older
 * ballots.
 */
function hasDiverged(
  log: ComparedLog,
  { previous }: LogPosition,
  before: EpochStart | undefined,
): boolean {
  if (before !== undefined) return lastSeqInEpoch(log, before) < log.length;
  return (findEpochStart(log.starts, log.length)?.epoch ?? 0) > previous.epoch;
}

/** Where a ballot starts in this log; undefined if the log does not contain it. */
function findBallotStart(
  { starts }: ComparedLog,
  position: Ballot,
  digests: NameDigests,
): EpochStart | undefined {
  return startsOfEpoch(starts, position.epoch).findLast(({ epoch, writer }) =>
    ballotsCompatible({ epoch, writer: digests.writer(writer) }, position),
  );
}

/** The last seq that this log has in the given epoch. */
function lastSeqInEpoch({ starts, length }: ComparedLog, { firstSeq }: EpochStart): number {
  return Math.min(endOfStart(starts, firstSeq), length);
}
