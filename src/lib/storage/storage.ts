/**
 * Opens a node's `DATA_DIR`: locks it, replays the open segment, and loads the indexes of the
 * sealed ones. A torn tail left by a crash is truncated.
 */
import { randomUUID } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Journal } from '../core/log/journal.ts';
import type { Restored } from '../core/log/replica.ts';
import { Directory, syncDirectory } from './directory.ts';
import { cannotUse, DISK, type Disk } from './disk.ts';
import { DiskJournal } from './disk-journal.ts';
import type { SyncListener } from './group-commit.ts';
import { lockDirectory } from './lock.ts';
import { assertNoMembership, MemberFile } from './member-file.ts';
import { Repairer } from './sealed/repair.ts';
import { type Dropped, type OpenOptions, openLog } from './startup/open-log.ts';

/** The size at which a new segment is started. */
const SEGMENT_FILE_BYTES = 16 * 1024 * 1024;
/**
 * On a small disk, segments shrink so that at least this many fit, down to
 * `SEGMENT_FILE_BYTES_MIN`.
 */
const SEGMENTS_PER_DISK_MIN = 16;
const SEGMENT_FILE_BYTES_MIN = 256 * 1024;

export interface StorageOptions extends SyncListener, OpenOptions {
  /**
   * `always`: an entry is durable once it is synced. `never`: entries are not synced, and the OS
   * decides when to flush.
   */
  readonly fsync: 'always' | 'never';
  /**
   * The initial member list, stored next to the log, in a cluster with elections. Empty for a read
   * replica, which can be promoted; null for all other nodes.
   */
  readonly members?: string | null;
  /** Overrides `segmentBytesFor` in tests. */
  readonly segmentBytes?: number;
  /** Overrides the file system calls in tests. */
  readonly disk?: Disk;
  /** Overrides the OS boot id in tests. */
  readonly machineRun?: string;
}

export interface Storage {
  readonly journal: Journal;
  /** The log in the directory; null if there was none. */
  readonly restored: Restored | null;
  /** The torn tail that was dropped; null if there was none. */
  readonly dropped: Dropped | null;
  readonly repairer: Repairer;
  /** Waits for pending syncs and releases the directory lock. */
  close(): Promise<void>;
}

/** Opens the directory, creating it if necessary. Throws a `StorageError` if it is unusable. */
export async function openStorage(path: string, options: StorageOptions): Promise<Storage> {
  const disk = options.disk ?? DISK;
  const directory = new Directory(resolve(path), options.fsync === 'always', disk);
  makeDirectory(directory);
  const lock = await lockDirectory(directory.path);
  try {
    directory.recordOwnership(lock);
    const { members = null } = options;
    if (members === null) assertNoMembership(directory);
    const opened = openLog(directory, options);
    const currentBootId = options.machineRun ?? machineRun();
    const run = directory.isSynced ? null : currentBootId;
    // Unsynced writes may have been lost if the machine has rebooted since, or if whole segments
    // were dropped.
    const mayHaveLostWrites = (bootId: string | null) =>
      bootId !== null && (opened.hasLostFiles || bootId !== currentBootId);
    const { logId, ballot, log, keys, complete, wasCut, times } = opened.restored;
    const isComplete = complete !== null && !mayHaveLostWrites(complete.machineRun);
    const restored =
      logId === null ? null : { logId, ballot, log, keys, isComplete, wasCut, times };
    const found = {
      hasLog: log.length > 0 || log.epochs.length > 0,
      mayHaveLostWrites,
      machineRun: run,
    };
    const file = members === null ? null : new MemberFile(directory, members, found);
    const files = { segmentBytes: segmentBytesFor(directory.path), ...options };
    const journal = new DiskJournal(directory, files, opened, isComplete, run, file);
    // `FSYNC` has changed since the `complete` record was written, so write a new record with the
    // right validity.
    const isOutdated = isComplete && complete.machineRun !== run;
    if (isOutdated && !journal.markComplete()) throw cannotUse(directory.path, 'ENOSPC');
    const close = async (): Promise<void> => {
      await journal.close();
      await lock.release();
    };
    const repairer = new Repairer(directory, opened.sealed, opened.indexes);
    return { journal, restored, dropped: opened.dropped, repairer, close };
  } catch (error) {
    await lock.release();
    throw error;
  }
}

/**
 * The segment size for this file system. It is smaller on a small disk, because trimming frees only
 * whole segments.
 */
function segmentBytesFor(path: string): number {
  const { blocks, bsize } = fs.statfsSync(path);
  const share = Math.floor((blocks * bsize) / SEGMENTS_PER_DISK_MIN);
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
 * Returns the OS boot id, or a random id if the OS has none. Unsynced writes survive a process
 * crash but not a reboot, so with `FSYNC=never` a node can vouch for its entries only while the
 * boot id is unchanged.
 */
export function machineRun(path = '/proc/sys/kernel/random/boot_id'): string {
  try {
    return fs.readFileSync(path, 'utf8').trim() || randomUUID();
  } catch {
    return randomUUID();
  }
}
