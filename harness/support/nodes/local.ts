/**
 * In-process clusters, for all tests that need no real process (see `local-node.ts`). With `RUNTIME`
 * or `TEST_TLS`, the nodes run as child processes.
 */
import type { ClusterNode, Incarnation, Runtime } from '../../../src/lib/launcher/node.ts';
import type { TestCluster } from './checked-cluster.ts';
import { LocalNode } from './local-node.ts';
import { createMemberStarters } from './member-starters.ts';
import { type Environment, PROCESSES } from './node-process.ts';
import { createStarters } from './starters.ts';
import { isTls } from './transport.ts';

export { type Environment, kill } from './node-process.ts';
export { type Cluster, isClusterHealthy, waitForSameLog } from './starters.ts';
export { FAST } from './timeouts.ts';

/** An in-process node or a child process. */
export type RunningNode = Incarnation;
export type Member = ClusterNode<RunningNode>;
export type Members = TestCluster<RunningNode>;

const needsProcesses = process.env.RUNTIME !== undefined || isTls;

export const LOCAL: Runtime<RunningNode> = {
  spawn(entry, environment) {
    rejectSettings(environment, ['NODE_OPTIONS']);
    return needsProcesses ? PROCESSES.spawn(entry, environment) : new LocalNode(entry, environment);
  },
};

export const { startSecondary, startMaster, startRecovered, startCluster, startDegraded } =
  createStarters<RunningNode>({
    spawn(entry, environment) {
      // Tests with these settings expect a kill to be a crash.
      rejectSettings(environment, ['DATA_DIR', 'JOIN']);
      return LOCAL.spawn(entry, environment);
    },
  });

export const { newDiskCluster } = createStarters(LOCAL);

export const { newMembers, startMembers, startElected } = createMemberStarters(LOCAL);

function rejectSettings(environment: Environment, names: readonly string[]): void {
  const name = names.find((setting) => environment[setting] !== undefined);
  if (name !== undefined) throw new Error(`${name} needs a child process: use processes.ts`);
}
