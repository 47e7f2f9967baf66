/**
 * In-process clusters, for all tests that need no real process (see `local-node.ts`). With `RUNTIME`
 * or `TEST_TLS`, the nodes run as child processes.
 */
import type { ClusterNode, Incarnation, Runtime } from '../../../src/lib/launcher/node.ts';
import { LocalNode } from './local-node.ts';
import { createMemberStarters } from './member-starters.ts';
import { PROCESSES } from './node-process.ts';
import { createStarters } from './starters.ts';
import type { TestCluster } from './test-cluster.ts';
import { isTls } from './transport.ts';

export { type Environment, kill } from './node-process.ts';
export { type Cluster, isClusterHealthy, waitForSameLog } from './starters.ts';
export { FAST } from './timeouts.ts';

/** An in-process node or a child process. */
export type RunningNode = Incarnation;
export type Member = ClusterNode<RunningNode>;
export type Members = TestCluster<RunningNode>;

const needsProcesses = process.env.RUNTIME !== undefined || isTls;

/** Only a child process can apply `NODE_OPTIONS`, such as those of `SMALL_SEGMENTS`. */
export const LOCAL: Runtime<RunningNode> = {
  spawn: (entry, environment) =>
    needsProcesses || environment.NODE_OPTIONS !== undefined
      ? PROCESSES.spawn(entry, environment)
      : new LocalNode(entry, environment),
};

/** These start a child process if the test passes `DATA_DIR` or `JOIN`, so that a kill is a crash. */
export const { startSecondary, startMaster, startRecovered, startCluster, startDegraded } =
  createStarters<RunningNode>({
    spawn(entry, environment) {
      const isLocal = environment.DATA_DIR === undefined && environment.JOIN === undefined;
      return (isLocal ? LOCAL : PROCESSES).spawn(entry, environment);
    },
  });

export const { newDiskCluster } = createStarters(LOCAL);

export const { newMembers, startMembers, startElected } = createMemberStarters(LOCAL);
