/** Which test files share a process. */
import { posix } from 'node:path';

/** The test files of one process. */
export interface Job {
  /** Its only file, or the folder of its files with a final slash. */
  readonly name: string;
  readonly files: readonly string[];
}

/** The tests in these folders change globals, so each file needs its own process. */
const UNSHARED = ['test/lib/ui/'];
/** These rarely wait, so one process with all their subfolders ends early enough. */
const SHARED_WITH_SUBFOLDERS = [
  'test/harness/',
  'test/lib/protocol/',
  'test/lib/server/consumers/',
  'test/lib/server/core/',
  'test/lib/server/http/',
  'test/lib/server/runtime/',
];

/** The files of each folder in `test/` share a process, because starting one costs more than most of them. */
export function planJobs(files: readonly string[]): Job[] {
  return [...Map.groupBy(files, findSharedName)].map(([name, files]) => ({
    name: files.length > 1 ? name : files.join(),
    files,
  }));
}

function findSharedName(file: string): string {
  const folder =
    SHARED_WITH_SUBFOLDERS.find((parent) => file.startsWith(parent)) ?? `${posix.dirname(file)}/`;
  return file.startsWith('test/') && !UNSHARED.includes(folder) ? folder : file;
}
