/**
 * Verifies a backup or the `DATA_DIR` of a stopped node: every checksum, and that no segment is
 * missing. It takes no lock and writes nothing.
 */
import * as fs from 'node:fs';
import { join, resolve } from 'node:path';
import { Directory, findNestedLog, type SegmentName, segmentFile } from '../directory.ts';
import {
  DISK,
  type Disk,
  EXIT_DAMAGED,
  EXIT_IN_USE,
  EXIT_IO,
  errorCode,
  isSystemError,
  StorageError,
} from '../disk.ts';
import { isLocked } from '../lock.ts';
import { machineRun } from '../storage.ts';
import { assertFinishedBackup, isUnfinishedBackup, UNFINISHED_NAME } from '../unfinished-backup.ts';
import {
  assertFinishedRestore,
  isUnfinishedRestore,
  RESTORING_NAME,
} from '../unfinished-restore.ts';
import { type Finding, Findings } from './findings.ts';
import { checkEnd, checkForGaps } from './lost-files.ts';
import {
  checkConsumers,
  checkIndexes,
  checkLines,
  checkLookupFiles,
  checkMemberFiles,
} from './other-files.ts';
import { type OnProgress, SegmentChecker } from './segment-checker.ts';

/** The path does not exist, or is not a directory (`EX_NOINPUT`). */
export const EXIT_NO_DIRECTORY = 66;
const DISCARDED_NAME = /^discarded-.+\.ndjson$/;
const UNUSED = '; the log does not need this file';

export interface Verified {
  /** Whether no file is damaged or unreadable. */
  readonly ok: boolean;
  /** This field and the next two are null if the newest segment is damaged or unreadable. */
  readonly logId: string | null;
  /** The first seq, and the last. The log is empty if `length` is below `start`. */
  readonly start: number | null;
  readonly length: number | null;
  /** The time of the last message, in ISO 8601; null if it is not known. */
  readonly lastTime: string | null;
  /** The number of segments that the log consists of. */
  readonly segments: number;
  /** The names of the consumers; null if their table is damaged or unreadable. */
  readonly consumers: readonly string[] | null;
  readonly damaged: readonly Finding[];
  readonly unreadable: readonly Finding[];
  readonly notes: readonly Finding[];
}

/** What a copy of a verified directory needs. */
export interface VerifiedFiles {
  /** The segments that the log consists of. */
  readonly segments: readonly SegmentName[];
  /** Throws a `StorageError` (75) if the directory has changed since its verification began. */
  assertUnchanged(): void;
}

export interface VerifyOptions {
  readonly onProgress?: OnProgress;
  /** Overrides the file system calls in tests. */
  readonly disk?: Disk;
  /** Overrides the OS boot id in tests. */
  readonly machineRun?: string;
}

/**
 * Verifies the directory at `path`, and blocks while it reads. Rejects with a `StorageError` if the
 * path is no directory (66), has no log (65), cannot be listed (74), or is in use (75).
 */
export async function verifyDirectory(
  path: string,
  options: VerifyOptions = {},
): Promise<Verified> {
  return (await verifyForCopy(path, options)).verified;
}

/** As `verifyDirectory`, for a caller that then reads the files. */
export async function verifyForCopy(
  path: string,
  options: VerifyOptions,
): Promise<{ verified: Verified; files: VerifiedFiles }> {
  try {
    if (await isLocked(resolve(path))) throw inUse(path, 'is in use by a node or a backup');
    const before = describeFiles(path);
    let checked: ReturnType<typeof checkFiles>;
    try {
      checked = checkFiles(path, options);
    } finally {
      // The lock of another machine or user is not visible. A change also explains any error.
      assertUnchanged(path, before, 'verified');
    }
    if (checked === null) throw noLog(path);
    const files = {
      segments: checked.needed,
      assertUnchanged: () => assertUnchanged(path, before, 'copied'),
    };
    return { verified: checked.verified, files };
  } catch (error) {
    if (!isSystemError(error)) throw error;
    const code = errorCode(error);
    if (code === 'ENOENT') throw new StorageError(EXIT_NO_DIRECTORY, `${path}: does not exist`);
    if (code === 'ENOTDIR')
      throw new StorageError(EXIT_NO_DIRECTORY, `${path}: is not a directory`);
    throw new StorageError(EXIT_IO, `${path}: cannot be read: ${code}`);
  }
}

/**
 * Verifies a directory that no other process changes, such as one that the caller has locked.
 * Returns null if it has no log and no trace of one.
 */
export function verifyFiles(path: string, options: VerifyOptions = {}): Verified | null {
  return checkFiles(path, options)?.verified ?? null;
}

function checkFiles(path: string, options: VerifyOptions) {
  const directory = new Directory(path, false, withoutRemoval(options.disk ?? DISK));
  const findings = new Findings(directory);
  if (isUnfinishedRestore(directory))
    findings.check(RESTORING_NAME, () => assertFinishedRestore(directory));
  else if (isUnfinishedBackup(directory))
    findings.check(UNFINISHED_NAME, () => assertFinishedBackup(directory));
  const checker = new SegmentChecker(directory, findings, options.onProgress ?? (() => {}));
  const replayed = checker.run();
  const { earlier, needed, log } = replayed;
  checkForGaps(directory, findings, replayed);
  checkEnd(directory, findings, replayed, options.machineRun ?? machineRun());
  // After a gap or other damage, the log may need the earlier segments.
  const advice = findings.isClean ? UNUSED : '';
  for (const name of earlier) {
    checkLines(directory, findings, segmentFile(name), checker.buffer, advice);
    checker.readHeader(name);
  }
  for (const file of directory.disk.readdirSync(path))
    if (DISCARDED_NAME.test(file)) checkLines(directory, findings, file, checker.buffer, UNUSED);
  checkIndexes(directory, findings, needed, checker.buffer);
  checkLookupFiles(directory, findings);
  checkMemberFiles(directory, findings);
  const consumers = checkConsumers(directory, findings);
  const { isClean: ok, damaged, unreadable, notes } = findings;
  if (ok && log === null) return null;
  const { logId = null, start = null, length = null } = log ?? {};
  const lastTime = log?.lastTime ? new Date(log.lastTime).toISOString() : null;
  const contents = { logId, start, length, lastTime, segments: needed.length, consumers };
  const verified = { ok, ...contents, damaged, unreadable, notes };
  return { verified, needed };
}

/** The reader of the consumer table removes an outdated patch. No other reader changes a file. */
function withoutRemoval(disk: Disk): Disk {
  return { ...disk, unlinkSync: () => {} };
}

/** A string that changes whenever a file is created, removed or written. */
function describeFiles(path: string): string {
  const describe = (name: string) => {
    const stats = fs.lstatSync(join(path, name), { throwIfNoEntry: false });
    return stats?.isFile() ? [name, stats.size, stats.mtimeMs] : [name];
  };
  return JSON.stringify(fs.readdirSync(path).sort().map(describe));
}

function assertUnchanged(path: string, before: string, step: 'verified' | 'copied'): void {
  if (describeFiles(path) !== before) throw inUse(path, `changed while it was ${step}`);
}

function inUse(path: string, problem: string): StorageError {
  const advice = 'stop the node or wait for the backup, and try again';
  return new StorageError(EXIT_IN_USE, `${path}: ${problem}; ${advice}`);
}

function noLog(path: string): StorageError {
  const inner = findNestedLog(path);
  const advice = inner === undefined ? '' : `; verify each directory in it, such as ${inner}`;
  return new StorageError(EXIT_DAMAGED, `${path}: contains no log${advice}`);
}
