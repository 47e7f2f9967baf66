/**
 * The rules of a backup. A backup is a replica that receives only committed entries, so it only grows.
 * Unlike a secondary, it never truncates or restarts its log to match a node: the node rejects it instead.
 */

import { halfSipHash } from '../../protocol/encoding/half-sip-hash.ts';
import { rewind } from '../consumers/coordinator.ts';
import { type ConsumerState, releaseIfInFlight } from '../consumers/table/state.ts';
import { buildSnapshot, ConsumerTable, type TableSnapshot } from '../consumers/table/table.ts';
import { type Ballot, ballotsCompatible, NO_BALLOT } from '../core/ballot.ts';
import {
  countStarts,
  type EpochStart,
  findEpochStart,
  startsAfterTrim,
} from '../core/log/epochs.ts';
import type { Log } from '../core/log/log.ts';
import type { Replica } from '../core/log/replica.ts';
import type { Rejection } from '../core/rejection.ts';
import type { Frame } from '../core/rpc.ts';

/** The last entry of a backup, with the ballot that wrote it. An empty backup has epoch 0. */
export interface BackupEnd extends Ballot {
  readonly logId: string;
  readonly length: number;
}

/** The node that a backup is copied from. */
export interface BackupSource {
  readonly logId: string | null;
  readonly log: Log;
  readonly committed: number;
  readonly notReadyReason: string | null;
}

export function findBackupEnd(logId: string, { length, epochs }: Log): BackupEnd {
  const { epoch, writer } = findEpochStart(epochs, length) ?? NO_BALLOT;
  return { logId, length, epoch, writer };
}

/**
 * Why a node's commit index may be far too low, so that a backup would be silently short; null if it is
 * usable. The commit index is not stored, so a node knows none after a start.
 */
export function explainUnknownCommit({
  log,
  committed,
  notReadyReason,
}: BackupSource): string | null {
  const takenOver = (log.epochs.at(-1)?.firstSeq ?? Number.POSITIVE_INFINITY) - 1;
  if (notReadyReason !== null || committed >= takenOver) return notReadyReason;
  return 'this node does not know yet which of its messages are committed';
}

/**
 * Whether a node's committed log continues a backup. Returns null if it does, and `behind` if it may later.
 * @param isConfirmed whether the node's commit index has reached a read index
 */
export function checkBackupEnd(
  { logId, log, committed }: BackupSource,
  end: BackupEnd,
  isConfirmed: boolean,
): Rejection | 'behind' | null {
  if (logId !== end.logId)
    return { kind: 'rejected', problem: 'log-mismatch', logId: logId as string };
  if (end.length < log.start - 1) return { kind: 'rejected', problem: 'trimmed', start: log.start };
  if (end.length > committed && !isConfirmed) return 'behind';
  if (end.length === 0) return null;
  const written = findEpochStart(log.epochs, end.length) as EpochStart;
  if (end.length <= committed && ballotsCompatible(written, end)) return null;
  return { kind: 'rejected', problem: 'diverged', seq: end.length, length: committed };
}

/** The epochs with which a new backup begins: those of the trimmed entries, or else the first epoch. */
export function listBaseEpochs({ epochs, start }: Log): EpochStart[] {
  const retained = startsAfterTrim(epochs, start);
  return retained.slice(0, countStarts(retained, Math.max(1, start - 1)));
}

/**
 * Starts an empty backup where the log in the first frame of a response begins. Returns false if the disk
 * is full.
 */
export function beginBackup(replica: Replica, head: Frame): boolean {
  const { logId, start = 1, trimmedTime = 0 } = head;
  const epochs = head.epochs as readonly EpochStart[];
  if (start > 1) return replica.begin(logId, { start, epochs, trimmedTime });
  // Without an epoch start marker, an empty log would count as no log, and lose its consumers.
  return replica.begin(logId) && replica.beginEpoch(epochs[0] as EpochStart);
}

/**
 * Moves every consumer that is ahead of a log of `length` entries back to its end. After a restore, new
 * messages take the later seqs, and must be delivered.
 */
export function fitTable(snapshot: TableSnapshot, length: number): TableSnapshot {
  return changeConsumers(snapshot, (state) => {
    state.reset &&= { ...state.reset, from: Math.min(state.reset.from, length + 1) };
    rewind(state, length);
  });
}

/**
 * Moves a backup's table to the restored log. Each consumer gets a generation that no earlier delivery id
 * has. Adding one would not do, because resets after the backup and other restores of it are unknown. The
 * generation depends only on the log id, so that separate runs with one id write the same table.
 */
export function restoreTable(
  snapshot: TableSnapshot,
  logId: string,
  length: number,
): TableSnapshot {
  const bytes = new TextEncoder().encode(logId);
  const hash = (key: number) => halfSipHash(bytes, 0, bytes.length, [key, 0]) >>> 0;
  // At least 2^32, which resets never reach, and at most 13 digits, which fit into a delivery id.
  const generation = (1 + (hash(0) % 2048)) * 2 ** 32 + hash(1);
  return changeConsumers({ ...fitTable(snapshot, length), logId }, (state) => {
    state.generation = generation;
    for (const [seq, message] of state.open) state.open.set(seq, releaseIfInFlight(message));
  });
}

/** Drops the errors of the messages with these seqs, which may quote their former texts. */
export function dropErrors(
  snapshot: TableSnapshot,
  seqs: Pick<ReadonlySet<number>, 'has'>,
): TableSnapshot {
  return changeConsumers(snapshot, (state) => {
    for (const message of state.open.values())
      if (message.error && seqs.has(message.seq)) message.error = 'the message was replaced';
  });
}

function changeConsumers(
  snapshot: TableSnapshot,
  change: (state: ConsumerState) => void,
): TableSnapshot {
  const table = new ConsumerTable(null, () => snapshot.logId);
  table.replace(snapshot);
  for (const state of table.consumers.values()) change(state);
  return buildSnapshot(snapshot, table.consumers.values());
}
