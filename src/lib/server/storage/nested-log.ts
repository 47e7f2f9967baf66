/** Rejects a `DATA_DIR` that is one level above a log, which a new, empty log would hide. */
import { existsSync } from 'node:fs';
import { isMarkedBackup } from './backup-mark.ts';
import { CHECKPOINT_NAME } from './checkpoint.ts';
import { Directory, hasSegment, listNestedLogs } from './directory.ts';
import { EXIT_WRONG_DIRECTORY, StorageError } from './disk.ts';
import { RESERVE_NAME } from './reserved-space.ts';

/** The most directories that the error names. */
const NAMED_MAX = 5;

/** Throws a `StorageError` if only subdirectories have a log. Changes nothing, and needs no lock. */
export function assertNoNestedLog(directory: Directory): void {
  if (hasSegment(directory.path) || isWaitingForLog(directory)) return;
  const nested = listNestedLogs(directory.path);
  if (nested.length === 0) return;
  const named = nested.slice(0, NAMED_MAX).join(', ') + (nested.length > NAMED_MAX ? ', ...' : '');
  const problem = `DATA_DIR ${directory.path} has no log, and an empty one would hide the log in ${named}`;
  const toUse = nested.every((path) => isMarkedBackup(new Directory(path, false)))
    ? 'To use that backup, write a new DATA_DIR from it with replicated-log restore'
    : "To serve a stored log, set DATA_DIR to this node's own directory";
  const toStartEmpty = 'To start empty, move every log out of DATA_DIR';
  throw new StorageError(EXIT_WRONG_DIRECTORY, `${problem}. ${toUse}. ${toStartEmpty}`);
}

/** Whether a node has run in this directory, and has not received a log yet. */
function isWaitingForLog(directory: Directory): boolean {
  const has = (name: string) => existsSync(directory.pathOf(name));
  return has(RESERVE_NAME) && !has(CHECKPOINT_NAME);
}
