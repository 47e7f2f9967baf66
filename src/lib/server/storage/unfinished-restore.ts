/** The file `restore-unfinished` exists until a restore has written all its directories. */
import type { Directory } from './directory.ts';
import { CorruptFileError } from './disk.ts';

export const RESTORING_NAME = 'restore-unfinished';

export function isUnfinishedRestore(directory: Directory): boolean {
  return directory.readText(RESTORING_NAME) !== null;
}

/** Throws a `StorageError` if a restore into this directory has not finished. */
export function assertFinishedRestore(directory: Directory): void {
  if (!isUnfinishedRestore(directory)) return;
  const problem = 'the restore into this directory has not finished. Run the restore again.';
  throw new CorruptFileError(directory.pathOf(RESTORING_NAME), problem, '');
}
