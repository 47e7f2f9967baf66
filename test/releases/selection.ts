/** Which of a release's own test files run against the current code. */
import { basename } from 'node:path';
import { contains, type Release, releasedPaths } from './history.ts';

/** The names of files that never run, in any folder and release. */
const EXCLUDED = new Set([
  // Expensive tests of resource limits, which check no compatibility.
  ...['endpoints-bytes', 'large-log', 'largest', 'memory', 'slow-link'],
  // It packs the release's own sources.
  'package',
  // They need the git history, which the copy of a release does not have.
  ...['consumer-bytes', 'downgrade', 'old-data', 'tags-mixed-versions', 'update', 'upgrade'],
  // It draws new seeds in each run.
  'append-model',
]);

/** The first release whose tests start their nodes with the launcher, as the current ones do. */
export const LAUNCHER_RELEASE: Release = '0.4.0';

/** The files that do not run from `LAUNCHER_RELEASE` on. */
const EXCLUDED_PATHS = [
  // More tests of resource limits.
  'test/processes/http/endpoints-connections.test.ts',
  'test/processes/runtime/address-space.test.ts',
  'test/processes/runtime/open-files.test.ts',
  'test/processes/storage/bounded-work.test.ts',
  // It injects faults into file-system calls, which are no interface.
  'test/processes/backup/crashes.test.ts',
  // The path of `append-model` since 0.5.0.
  'test/client/append/model.test.ts',
  // It bundles the release's own sources.
  'test/processes/testing/bundled.test.ts',
];

const BACKUP_OF_OLD_CLUSTER = {
  'test/processes/backup/command.test.ts': 'reports that a cluster of 0.3.0 must be upgraded first',
};

/** Tests that need the git history, but do not skip themselves without it. */
export const NEEDING_HISTORY: Partial<Record<Release, Record<string, string>>> = {
  '0.4.0': BACKUP_OF_OLD_CLUSTER,
  '0.5.0': BACKUP_OF_OLD_CLUSTER,
  '0.6.0': BACKUP_OF_OLD_CLUSTER,
  '0.7.0': BACKUP_OF_OLD_CLUSTER,
};

/** The client and process tests of a release. Its other tests exercise only its own code. */
export function allTestFiles(release: Release): string[] {
  const excludedPaths = contains(release, LAUNCHER_RELEASE) ? EXCLUDED_PATHS : [];
  return releasedPaths(release, '.test.ts')
    .filter((file) => /^test\/(?:client|processes)\//.test(file))
    .filter((file) => !EXCLUDED.has(basename(file, '.test.ts')) && !excludedPaths.includes(file));
}
