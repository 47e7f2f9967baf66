/** Checks the directories of a restore, before anything is written. */
import * as fs from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { Directory } from '../server/storage/directory.ts';
import { cannotUse, DISK, EXIT_IN_USE, errorCode, StorageError } from '../server/storage/disk.ts';
import { isLocked, isLockFile } from '../server/storage/lock.ts';
import { RESTORING_NAME } from '../server/storage/unfinished-restore.ts';
import { BackupRejection } from './errors.ts';

/** The files that a node or an interrupted restore can leave. A restore deletes no others. */
const NODE_FILE =
  /^(?:(?:log|log-\d+-from-\d+|repair|discarded-.+)\.ndjson|(?:index-\d+-from-\d+|lookup-\d+)\.bin|(?:consumers|consumers\.patch|checkpoint|scrub|members|disk)\.json|members|reserve|(?:backup|restore)-unfinished)(?:\.(?:new|next|probe|unsynced))?$/;

export function isNodeFile(name: string): boolean {
  return NODE_FILE.test(name);
}

/** For reading a directory without its lock. */
export function viewDirectory(path: string): Directory {
  return new Directory(path, false, DISK, 'backup');
}

/** Throws a `BackupRejection` if a path equals another or the backup, or is inside one of them. */
export function assertSeparate(backup: string, paths: readonly string[]): void {
  const all = [backup, ...paths].map((path) => ({ path, real: join(resolveLinks(path), sep) }));
  for (const inner of all.slice(1)) {
    const outer = all.find((other) => other !== inner && inner.real.startsWith(other.real));
    if (outer === undefined) continue;
    const relation = inner.real === outer.real ? 'is the same directory as' : 'is inside';
    throw new BackupRejection(`${inner.path} ${relation} ${outer.path}; use separate directories`);
  }
}

/** The real path of a directory that may not exist yet. */
function resolveLinks(path: string): string {
  const absolute = resolve(path);
  if (fs.existsSync(absolute)) return fs.realpathSync(absolute);
  const parent = dirname(absolute);
  return parent === absolute ? absolute : join(resolveLinks(parent), basename(absolute));
}

/** The files of a directory, without those that an empty one may have. Throws a `StorageError`. */
export function listFiles(path: string): string[] {
  try {
    return fs.readdirSync(path).filter((name) => name !== 'lost+found' && !isLockFile(name));
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return [];
    throw cannotUse(path, error, 'backup');
  }
}

/** Throws a `BackupRejection` unless the directory is new, empty, or left by an interrupted restore. */
export function assertEmpty(path: string): void {
  const names = listFiles(path);
  const isUnfinished = names.includes(RESTORING_NAME);
  const other = names.find((name) => !(isUnfinished && isNodeFile(name)));
  if (other === undefined) return;
  throw new BackupRejection(
    `${path} is not empty: it contains ${other}; restore into a new or empty directory. To replace the log of a stopped node without losing a message, pass --over`,
  );
}

/** Throws a `StorageError` if another process has locked the directory. */
export async function assertUnused(path: string): Promise<void> {
  if (listFiles(path).length === 0 || !(await isLocked(resolve(path)))) return;
  const advice = 'stop that process, or restore into a new or empty directory';
  throw new StorageError(EXIT_IN_USE, `${path}: is in use by another process; ${advice}`);
}
