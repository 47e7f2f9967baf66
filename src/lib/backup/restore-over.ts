/**
 * Decides whether `restore --over` may delete the files of a node. Every acknowledged message is in the
 * directory of some node, so a restore that passes this check for all of them loses none.
 */
import { RESTORED_PREFIX } from '../protocol/cluster/log-id.ts';
import { ballotsCompatible } from '../server/core/ballot.ts';
import { type EpochStart, findEpochStart } from '../server/core/log/epochs.ts';
import { findBackupEnd } from '../server/replication/backup-rules.ts';
import { MARK_NAME } from '../server/storage/backup-mark.ts';
import { RESTORING_NAME } from '../server/storage/unfinished-restore.ts';
import { tryParseObject } from '../server/wire/fields.ts';
import { BackupRejection } from './errors.ts';
import { readNewestSegment } from './inspect.ts';
import { isNodeFile, listFiles, viewDirectory } from './restore-paths.ts';

const NEEDS_NODE = 'with --over, each DIR must be the DATA_DIR of a stopped node';
const ADVICE = 'stop all writers, start the nodes, run the same backup again, and stop the nodes';

/** The log in a verified backup. */
export interface BackupLog {
  readonly logId: string;
  readonly start: number;
  readonly length: number;
  readonly epochs: readonly EpochStart[];
}

/**
 * Throws a `BackupRejection` unless the backup has every message of this stopped node, apart from those
 * that the cluster has trimmed. Throws a `StorageError` if the node's newest segment is unreadable.
 */
export function assertCovered(path: string, backup: BackupLog): void {
  const reject = (reason: string) => new BackupRejection(`${path} ${reason}`);
  const names = listFiles(path);
  if (names.length === 0) throw reject(`is missing or empty; ${NEEDS_NODE}`);
  if (names.includes(MARK_NAME)) throw reject(`is a backup; ${NEEDS_NODE}`);
  // Such a file must not be lost, but it may be a copy of the old texts.
  const other = names.find((name) => !isNodeFile(name));
  if (other !== undefined) throw reject(`contains ${other}, which no node writes; move it away`);

  const directory = viewDirectory(path);
  // An interrupted run has checked the deleted log against the backup that its plan describes.
  const plan = tryParseObject(directory.readBytes(RESTORING_NAME) ?? Buffer.alloc(0));
  if (plan !== null) {
    if (plan.backupLogId === backup.logId && Number(plan.length) <= backup.length) return;
    throw reject(`has an unfinished restore of another backup, up to seq ${plan.length}; use that`);
  }

  const { logId, log } = readNewestSegment(directory);
  if (logId === null) throw reject(`has no log; ${NEEDS_NODE}`);
  if (logId !== backup.logId) {
    const advice = logId.startsWith(RESTORED_PREFIX)
      ? `. If it is already restored from this backup, omit it, and restore any other nodes with --log-id ${logId}`
      : '';
    throw reject(`has the log ${logId}, but the backup is of the log ${backup.logId}${advice}`);
  }
  const end = findBackupEnd(logId, log);
  if (end.length > backup.length)
    throw reject(
      `has seq ${backup.length + 1} to ${end.length}, which the backup lacks; ${ADVICE}`,
    );
  if (end.length < backup.start) return;
  // Logs that agree on the ballot of one entry agree on all entries up to it.
  if (!ballotsCompatible(findEpochStart(backup.epochs, end.length) as EpochStart, end))
    throw reject(`has a message at seq ${end.length} that the backup lacks; ${ADVICE}`);
}
