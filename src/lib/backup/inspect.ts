/**
 * Finds out where the backup in a directory ends, without opening it. Opening rewrites files, and a
 * directory that a node then rejects must stay unchanged.
 */
import { type BackupEnd, findBackupEnd } from '../server/replication/backup-rules.ts';
import { Directory, MEMBERS_NAME, segmentFile } from '../server/storage/directory.ts';
import { cannotUse, DISK, errorCode, isSystemError } from '../server/storage/disk.ts';
import { isLockFile } from '../server/storage/lock.ts';
import { LIST_NAME } from '../server/storage/member-file.ts';
import { readLines } from '../server/storage/startup/line-reader.ts';
import { RestoredLog } from '../server/storage/startup/restored-log.ts';
import { readSegment } from '../server/storage/startup/segment-reader.ts';
import { isUnfinishedBackup } from '../server/storage/unfinished-backup.ts';
import { RESTORING_NAME } from '../server/storage/unfinished-restore.ts';
import { BackupRejection } from './errors.ts';
import { assertSameReplacements, type Replacements } from './replacements.ts';

/** The size of one read. */
const CHUNK_BYTES = 1024 * 1024;

export interface Inspection {
  /** Null if the directory has no backup yet, or does not exist. */
  readonly end: BackupEnd | null;
  /** Whether it has neither a finished backup nor a message. */
  readonly isBlank: boolean;
}

const NO_BACKUP: Inspection = { end: null, isBlank: true };

/**
 * Throws a `BackupRejection` if the directory has something other than a backup with these replacements, and a
 * `StorageError` if it cannot be read.
 */
export function inspectDirectory(path: string, replacements: Replacements | null): Inspection {
  const directory = new Directory(path, true, DISK, 'backup');
  try {
    const names = directory.disk.readdirSync(path);
    if (names.includes(MEMBERS_NAME) || names.includes(LIST_NAME))
      throw new BackupRejection(`${path} is the DATA_DIR of a member; use another directory`);
    if (names.includes(RESTORING_NAME))
      throw new BackupRejection(`${path} has an unfinished restore; use another directory`);
    const isUnfinished = isUnfinishedBackup(directory);
    const { logId, log, start } = readNewestSegment(directory);
    if (logId !== null) {
      assertSameReplacements(directory, replacements);
      return { end: findBackupEnd(logId, log), isBlank: isUnfinished && log.length < start };
    }
    const other = names.find((name) => !isIgnored(name));
    if (other === undefined || isUnfinished) return NO_BACKUP;
    throw new BackupRejection(`${path} contains ${other} and no backup; use an empty directory`);
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return NO_BACKUP;
    throw isSystemError(error) ? cannotUse(path, error, directory.kind) : error;
  }
}

/** A directory with only such files counts as empty. A killed run leaves its lock. */
function isIgnored(name: string): boolean {
  return name.startsWith('.') || name === 'lost+found' || isLockFile(name);
}

/** Each header has the state of the segments before it, so the newest segment is enough. */
export function readNewestSegment(directory: Directory): RestoredLog {
  const buffer = Buffer.allocUnsafeSlow(CHUNK_BYTES);
  for (const name of directory.segments().map(segmentFile).reverse()) {
    const restored = new RestoredLog();
    directory.withFile(name, (fd) =>
      readSegment(readLines(directory.disk, fd, buffer), directory.pathOf(name), restored),
    );
    // A crash can leave a new segment without its header.
    if (restored.logId !== null) return restored;
  }
  return new RestoredLog();
}
