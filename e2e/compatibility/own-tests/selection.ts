/** Which of the newest release's own test files run against the current code. */
import assert from 'node:assert/strict';
import { NEWEST, releasedPaths } from '../../../harness/releases/history.ts';

/** Path prefixes. That of a file ends before the suffix of its tier. */
const EXCLUDED = [
  // Expensive tests of resource limits, which check no compatibility.
  'test/processes/appends/largest.',
  'test/processes/http/endpoints-bytes.',
  'test/processes/http/endpoints-connections.',
  'test/processes/replication/slow-link.',
  'test/processes/runtime/address-space.',
  'test/processes/runtime/memory.',
  'test/processes/runtime/open-files.',
  'test/processes/storage/bounded-work.',
  'test/processes/storage/large-log.',
  // It injects faults into file-system calls, which are no interface.
  'test/processes/backup/crashes.',
  // It draws new seeds in each run.
  'test/client/append/model.',
];

/** The client and process tests; the others exercise only the release's own code. Throws for a stale exclusion. */
export function listOwnTests(): string[] {
  const files = releasedPaths(NEWEST, '.test.ts').filter((file) =>
    /^test\/(?:client|processes)\//.test(file),
  );
  const stale = EXCLUDED.filter((prefix) => !files.some((file) => file.startsWith(prefix)));
  assert(
    stale.length === 0,
    `stale entries in e2e/compatibility/own-tests/selection.ts: ${stale.join(', ')}`,
  );
  return files.filter((file) => !EXCLUDED.some((prefix) => file.startsWith(prefix)));
}
