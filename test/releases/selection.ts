/** Which of a release's own test files run against the current code. */
import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { NEWEST, type Release, releasedPaths } from './history.ts';

/** The names of files that never run, in any folder and release. */
const EXCLUDED = new Set([
  // Expensive tests of resource limits, which check no compatibility.
  ...['endpoints-bytes', 'large-log', 'largest', 'memory', 'slow-link'],
  // It packs the release's own sources.
  'package',
  // They need the git history, which the copy of a release does not have.
  ...['old-data', 'tags-mixed-versions', 'update', 'upgrade'],
  // It draws new seeds in each run.
  'append-model',
]);

/**
 * The files of the newest release that the gate runs: those that check the most of the client's API
 * and of HTTP for their CPU time. Slow files come first, so that none of them runs alone at the end.
 */
const GATE = [
  'test/client/consume.test.ts',
  'test/client/read-all-and-tail.test.ts',
  'test/client/tags.test.ts',
  'test/client/append-calls.test.ts',
  'test/client/cluster.test.ts',
  'test/client/conditional-and-ranges.test.ts',
  'test/client/consume-requests.test.ts',
  'test/client/damaged.test.ts',
  'test/client/linearizable.test.ts',
  'test/client/log-pinning.test.ts',
  'test/client/master-failover.test.ts',
  'test/client/members.test.ts',
  'test/client/responses.test.ts',
  'test/client/retries.test.ts',
  'test/client/reused-options.test.ts',
  'test/client/trimmed.test.ts',
  'test/client/types.test.ts',
  'test/processes/api.test.ts',
  'test/processes/conditions.test.ts',
  'test/processes/deduplication.test.ts',
  'test/processes/reading.test.ts',
  'test/processes/write-concern.test.ts',
];

/** The client and process tests of a release. Its other tests exercise only its own code. */
export function allTestFiles(release: Release): string[] {
  return releasedPaths(release, '.test.ts').filter(
    (file) =>
      /^test\/(?:client|processes)\//.test(file) && !EXCLUDED.has(basename(file, '.test.ts')),
  );
}

export function gateTestFiles(): string[] {
  const all = allTestFiles(NEWEST);
  for (const file of GATE) assert(all.includes(file), `selection.ts: ${NEWEST} has no ${file}`);
  return GATE;
}
