/**
 * The file `is-backup` marks a backup and every copy of it. A node on such a copy would keep the log id, and
 * vote as if it had every message that it has acknowledged. A restore does not copy the file.
 */
import { existsSync } from 'node:fs';
import type { Directory } from './directory.ts';
import { EXIT_WRONG_DIRECTORY, StorageError } from './disk.ts';

export const MARK_NAME = 'is-backup';
/** The content of the file. Only its existence counts. */
const FORMAT = 'replicated-log-backup/1';

export function isMarkedBackup(directory: Directory): boolean {
  return existsSync(directory.pathOf(MARK_NAME));
}

/** Writes the file durably, unless it exists. Throws a `StorageError` if that fails. */
export function markBackup(directory: Directory): void {
  if (!isMarkedBackup(directory)) directory.writeText(MARK_NAME, FORMAT);
}

/** Throws a `StorageError` if the directory is a backup. Changes nothing, and needs no lock. */
export function assertNoBackup(directory: Directory): void {
  if (!isMarkedBackup(directory)) return;
  const { path } = directory;
  const problem = `DATA_DIR ${path} is a backup, and a node that starts from it can lose acknowledged messages`;
  const command = `replicated-log restore ${quote(path)} ${quote(`${path}-restored`)}`;
  const advice = `To replace one node of a running cluster, start it with an empty DATA_DIR. To restore the whole cluster, write a new DATA_DIR for each node: ${command}`;
  throw new StorageError(EXIT_WRONG_DIRECTORY, `${problem}. ${advice}`);
}

/** Quotes a path for a shell, if it needs that. */
function quote(path: string): string {
  return /^[\w./:@+-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
}
