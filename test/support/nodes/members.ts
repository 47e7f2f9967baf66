/** Members as child processes, for tests that need real processes. Other tests use `local.ts`. */
import type { ClusterNode } from '../../../src/lib/launcher/node.ts';
import { createMemberStarters } from './member-starters.ts';
import { type NodeProcess, PROCESSES } from './node-process.ts';
import type { TestCluster } from './test-cluster.ts';

export type Member = ClusterNode<NodeProcess>;
export type Members = TestCluster<NodeProcess>;

export const { newMembers, startMembers, startElected } = createMemberStarters(PROCESSES);
