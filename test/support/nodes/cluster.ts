/** Clusters of child processes, for tests that need real processes. Other tests use `local.ts`. */
import type { TestContext } from 'node:test';
import { FIXED_MASTER } from '../../../src/lib/launcher/topology.ts';
import { type Environment, type NodeProcess, PROCESSES } from './node-process.ts';
import { createStarters } from './starters.ts';
import { TestCluster } from './test-cluster.ts';
import { FAST } from './timeouts.ts';

export { type Environment, kill, type LogLine, NodeProcess } from './node-process.ts';
export { isClusterHealthy } from './starters.ts';
export { FAST } from './timeouts.ts';

export const { startSecondary, startMaster, startRecovered, startCluster, startDegraded } =
  createStarters(PROCESSES);

/** A cluster with a fixed master and disks. The test starts each node. */
export function newDiskCluster(
  t: TestContext,
  environment: Environment = {},
): TestCluster<NodeProcess> {
  return new TestCluster(t, {
    runtime: PROCESSES,
    disks: true,
    environment: (id) => (id === FIXED_MASTER ? { ...FAST, ...environment } : environment),
  });
}
