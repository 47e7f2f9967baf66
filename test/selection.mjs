/** Which files of tests run when. */

/** Files that take long start first, so that none of them runs alone at the end. */
export const FIRST = [
  'test/processes/command.test.ts',
  'test/processes/disk.test.ts',
  'test/processes/elections-handover.test.ts',
  'test/simulator/simulator.test.ts',
];

/** Files that have a process of their own: a page goes on in its process when its test has ended. */
export const ALONE = ['test/lib/page/'];

/**
 * What `make test-all` runs after all others, without coverage: counting slows it down, and other tests cover the same lines.
 * The tests of releases come last, for they take all processors.
 */
export const UNCOUNTED = [
  'test/simulator/exhaustive.test.ts',
  'test/simulator/elections/small/',
  'test/promises/',
  'test/deploy/',
  'test/docs/',
  'test/releases/',
];

/**
 * What only `make test-all` runs: what takes long by nature, and what a change seldom breaks. `make test` still has a test of
 * every route, every rule of the core, a kill and a recovery, an election, and the page in a browser.
 */
export const ONLY_IN_ALL = [
  // The page in every state, and for every reader.
  'test/browser/accessibility.test.ts',
  'test/browser/appends.test.ts',
  'test/browser/events.test.ts',
  'test/browser/members.test.ts',
  'test/browser/modes.test.ts',
  'test/browser/other-nodes.test.ts',
  'test/browser/proxy.test.ts',
  'test/browser/secondary.test.ts',
  'test/browser/smooth.test.ts',
  'test/browser/tabs.test.ts',
  'test/browser/tour.test.ts',
  // Installed packages, shells, and checkouts of earlier releases.
  'test/deploy/cluster.test.ts',
  'test/docs/commands.test.ts',
  'test/processes/old-data.test.ts',
  'test/processes/package.test.ts',
  'test/processes/update.test.ts',
  // What was written for earlier releases.
  'test/promises/',
  'test/releases/',
  // Exhaustive searches.
  'test/simulator/exhaustive.test.ts',
  'test/simulator/elections/small/',
  // Much memory, many connections, slow links.
  'test/processes/endpoints-bytes.test.ts',
  'test/processes/endpoints-connections.test.ts',
  'test/processes/largest.test.ts',
  'test/processes/memory.test.ts',
  'test/processes/passed-address.test.ts',
  'test/processes/slow-link.test.ts',
  // Lost disks, and clients of members that are killed, hang and hand over, one after the other.
  'test/client/elections.test.ts',
  'test/processes/elections-disks.test.ts',
];
