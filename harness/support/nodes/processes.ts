/** Clusters of child processes, for tests that need real processes. Other tests use `local.ts`. */
import type { ClusterNode } from '../../../src/lib/launcher/node.ts';
import type { TestCluster } from './checked-cluster.ts';
import { createMemberStarters } from './member-starters.ts';
import { type NodeProcess, PROCESSES } from './node-process.ts';
import { createStarters } from './starters.ts';

export { type Environment, kill, type LogLine, NodeProcess } from './node-process.ts';
export { isClusterHealthy } from './starters.ts';
export { FAST } from './timeouts.ts';

export type Member = ClusterNode<NodeProcess>;
export type Members = TestCluster<NodeProcess>;

/** One object, so that each call shows what it starts: `processes.startCluster(t)`. */
export const processes = { ...createStarters(PROCESSES), ...createMemberStarters(PROCESSES) };
