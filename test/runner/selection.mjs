/** Which test files run in `make test` and in each part of `make test-all`. Entries are path prefixes. */

/** Slow files, which start first so that none of them runs alone at the end. */
export const FIRST = [
  'test/processes/cli/command.test.ts',
  'test/processes/storage/disk.test.ts',
  'test/processes/elections/handover.test.ts',
  'test/simulator/simulator.test.ts',
];

/** Files that need their own process, because the web UI's timers keep running after the test. */
export const ALONE = ['test/lib/ui/'];

/**
 * Run without coverage, after the tests that measure it: other tests cover the same lines. The
 * tests of releases come last, because they use all cores.
 */
export const UNCOUNTED = ['test/compatibility/', 'test/deploy/', 'test/docs/', 'test/releases/'];

/** Long runs on a virtual clock. They have no timeouts, so CI runs them beside its Docker steps. */
export const SIMULATIONS = [
  'test/simulator/exhaustive.test.ts',
  'test/simulator/elections/small/',
  'test/simulator/seeds.test.ts',
  'test/simulator/workloads.test.ts',
];

/** Left out of `make test`: tests that start many processes, a browser, a shell or an old release. */
export const ONLY_IN_ALL = [
  ...SIMULATIONS,
  'test/browser/',
  'test/client/bulk-stream.test.ts',
  'test/client/elections.test.ts',
  'test/client/examples.test.ts',
  'test/client/python.test.ts',
  'test/client/unreachable-master.test.ts',
  'test/compatibility/',
  'test/deploy/',
  'test/docs/commands.test.ts',
  'test/docs/three-machines.test.ts',
  'test/openapi/members.test.ts',
  'test/processes/',
  'test/releases/',
  'test/streams/',
  'test/support/nodes/cluster.test.ts',
  'test/support/settings.test.ts',
];

/** Kept in `make test`: the client API, a kill, a recovery, an election, fencing, and the web UI. */
export const QUICK_EXCEPTIONS = [
  'test/browser/composer.test.ts',
  'test/processes/appends/api.test.ts',
  'test/processes/appends/conditions.test.ts',
  'test/processes/appends/deduplication.test.ts',
  'test/processes/storage/disk-kill.test.ts',
  'test/processes/elections/fencing.test.ts',
  'test/processes/elections/elections.test.ts',
  'test/processes/replication/recovery.test.ts',
  'test/processes/replication/replicate.test.ts',
  'test/processes/appends/write-concern.test.ts',
];
