/** Shorthands for clusters whose members elect the master. */
import type { TestContext } from 'node:test';
import type { LauncherOptions } from '../../../src/lib/launcher/launcher.ts';
import type { ClusterNode } from '../../../src/lib/launcher/node.ts';
import { type Environment, type NodeProcess, PROCESSES } from './node-process.ts';
import { TestCluster } from './test-cluster.ts';
import { ELECTION } from './timeouts.ts';

export type Member = ClusterNode<NodeProcess>;
export type Members = TestCluster<NodeProcess>;

type Options = Partial<Pick<LauncherOptions<NodeProcess>, 'runtime' | 'peerUrl'>>;

function newCluster(t: TestContext, environment: Environment, options: Options): Members {
  return new TestCluster(t, {
    runtime: PROCESSES,
    elections: true,
    disks: true,
    environment: { ...ELECTION, FAULT_INJECTION: true, ...environment },
    ...options,
  });
}

/** Creates members without starting them. */
export async function newMembers(
  t: TestContext,
  ids: readonly string[],
  environment: Environment = {},
  options: Options = {},
): Promise<Member[]> {
  return (await newCluster(t, environment, options).addAll(ids)).nodes;
}

/** Starts members a, b, c and so on, and waits until all are Healthy and complete. */
export async function startMembers(
  t: TestContext,
  count = 3,
  environment: Environment = {},
  options: Options = {},
): Promise<Members> {
  const members = await newCluster(t, environment, options).launch(count);
  await members.waitUntilHealthy();
  return members;
}
