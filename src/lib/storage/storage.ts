/**
 * Opens a node's directory, `DATA_DIR`: locks it for this process and reads the log, which is only written from then
 * on. What a crash left incomplete at the end of the log is cut off; no other damage is repaired.
 */
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Journal } from '../core/log/journal.ts';
import type { Restored } from '../core/log/replica.ts';
import { Directory, syncDirectory } from './directory.ts';
import { cannotUse, DISK, type Disk } from './disk.ts';
import { DiskJournal } from './disk-journal.ts';
import type { SyncOutcome } from './group-commit.ts';
import { lockDirectory } from './lock.ts';
import { MemberFile, refuseMember } from './member-file.ts';
import { type Dropped, openLog } from './reading/open-log.ts';

/** A file is followed by the next one once it has so many bytes. */
const SEGMENT_FILE_BYTES = 16 * 1024 * 1024;
/** The disk has room for at least so many files of the log, unless they would be smaller than that. */
const FILES_ON_DISK_MIN = 16;
const SEGMENT_FILE_BYTES_MIN = 256 * 1024;

export interface StorageOptions extends SyncOutcome {
  /** `always`: an entry counts once it is synced. `never`: nothing is synced, the system decides when to write. */
  readonly fsync: 'always' | 'never';
  /**
   * The first list of members, in a cluster that elects its master; empty for a reader, which may become one; null for
   * others. Kept beside the log.
   */
  readonly members?: string | null;
  /** Replaces `segmentBytesOn` in tests. */
  readonly segmentBytes?: number;
  /** Replaces the disk in tests. */
  readonly disk?: Disk;
  /** Replaces `machineRun` in tests. */
  readonly machineRun?: string;
}

export interface Storage {
  readonly journal: Journal;
  /** The log in the directory; null if there was none. */
  readonly restored: Restored | null;
  /** The torn tail that was dropped; null if there was none. */
  readonly dropped: Dropped | null;
  /** Syncs what was written, and releases the lock of the directory. */
  close(): Promise<void>;
}

/** Opens the directory, and creates it if it is missing. Throws a `StorageError` if it cannot be used. */
export async function openStorage(path: string, options: StorageOptions): Promise<Storage> {
  const disk = options.disk ?? DISK;
  const directory = new Directory(resolve(path), options.fsync === 'always', disk);
  makeDirectory(directory);
  const lock = await lockDirectory(directory.path);
  try {
    directory.own(lock);
    const { members = null } = options;
    if (members === null) refuseMember(directory);
    const opened = openLog(directory);
    const presentRun = options.machineRun ?? machineRun();
    const run = directory.isSynced ? null : presentRun;
    // What was written without syncs may be lost when its run of the machine has ended.
    const mayLack = (of: string | null) =>
      of !== null && (opened.hasLostFiles || of !== presentRun);
    const { logId, ballot, log, keys, complete, wasCut, times } = opened.restored;
    const isComplete = complete !== null && !mayLack(complete.machineRun);
    const restored =
      logId === null ? null : { logId, ballot, log, keys, isComplete, wasCut, times };
    const found = { hasLog: log.length > 0 || log.epochs.length > 0, mayLack, machineRun: run };
    const file = members === null ? null : new MemberFile(directory, members, found);
    const files = { segmentBytes: segmentBytesOn(directory.path), ...options };
    const journal = new DiskJournal(directory, files, opened, isComplete, run, file);
    // `FSYNC` has changed since the record was written, so the record must say again how long it counts.
    const isOutdated = isComplete && complete.machineRun !== run;
    if (isOutdated && !journal.complete()) throw cannotUse(directory.path, 'ENOSPC');
    const close = async (): Promise<void> => {
      await journal.close();
      await lock.release();
    };
    return { journal, restored, dropped: opened.dropped, close };
  } catch (error) {
    await lock.release();
    throw error;
  }
}

/** How large a file of the log grows: on a small disk less, because trims give back whole files. */
function segmentBytesOn(path: string): number {
  const { blocks, bsize } = fs.statfsSync(path);
  const share = Math.floor((blocks * bsize) / FILES_ON_DISK_MIN);
  return Math.min(SEGMENT_FILE_BYTES, Math.max(share, SEGMENT_FILE_BYTES_MIN));
}

function makeDirectory(directory: Directory): void {
  try {
    const firstMade = fs.mkdirSync(directory.path, { recursive: true });
    fs.accessSync(directory.path, fs.constants.R_OK | fs.constants.W_OK | fs.constants.X_OK);
    if (firstMade === undefined || !directory.isSynced) return;
    // A new directory is durable only after a sync of its parent.
    for (let made = directory.path; made !== dirname(firstMade); made = dirname(made)) {
      syncDirectory(directory.disk, dirname(made));
    }
  } catch (error) {
    throw cannotUse(directory.path, error);
  }
}

/**
 * Identifies the present run of the machine's kernel; a random name where the system has none. Unsynced writes survive
 * the process but not the machine: with `FSYNC=never` a node may vouch for its entries only during the same run.
 */
export function machineRun(path = '/proc/sys/kernel/random/boot_id'): string {
  try {
    return fs.readFileSync(path, 'utf8').trim() || randomUUID();
  } catch {
    return randomUUID();
  }
}
