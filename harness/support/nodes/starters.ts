/** Shorthands for clusters with a fixed master. If `t` is null, the caller stops the nodes. */
import type { TestContext } from 'node:test';
import { isFixedClusterHealthy } from '../../../src/lib/launcher/cluster-health.ts';
import type { Incarnation, Runtime } from '../../../src/lib/launcher/node.ts';
import { type Environment, FIXED_MASTER } from '../../../src/lib/launcher/topology.ts';
import { type HasUrl, health, messages, untilHealth, waitForMessages } from '../http/client.ts';
import { TestCluster } from './checked-cluster.ts';
import { FAST, LONG_TIMEOUTS } from './timeouts.ts';

export interface Cluster<Node> {
  readonly master: Node;
  readonly secondaries: Node[];
  /** The first two secondaries, if they exist. */
  readonly s1: Node;
  readonly s2: Node;
}

export interface Degraded<Node> {
  readonly master: Node;
  readonly s1: Node;
  /** Starts s2, which w=3 appends are waiting for. */
  readonly startSecond: () => Promise<Node>;
}

/** Whether all nodes are Healthy and complete, so that the master may fail without data loss. */
export async function isClusterHealthy(master: HasUrl): Promise<boolean> {
  return isFixedClusterHealthy(await health(master));
}

/** Waits until all nodes have the same messages as the first. */
export async function waitForSameLog(first: HasUrl, ...others: HasUrl[]): Promise<void> {
  await waitForMessages(others, await messages(first));
}

/** The shorthands for nodes of this runtime. */
export function createStarters<Node extends Incarnation>(runtime: Runtime<Node>) {
  async function newClusterWithPorts(t: TestContext | null, ports: readonly number[]) {
    const cluster = new TestCluster(t, { runtime, environment: LONG_TIMEOUTS });
    for (const [index, port] of ports.entries()) await cluster.add(`s${index + 1}`, { port });
    return cluster;
  }

  return {
    /** Starts a secondary, on a free port unless `PORT` is given. */
    startSecondary(t: TestContext | null, environment: Environment = {}): Promise<Node> {
      return new TestCluster(t, { runtime }).start('s', environment);
    },

    /** Starts a master for secondaries at these ports, named s1, s2 and so on. */
    async startMaster(t: TestContext | null, ports: number[], environment: Environment = {}) {
      return (await newClusterWithPorts(t, ports)).start(FIXED_MASTER, environment);
    },

    /** Like `startMaster`, but waits until it has recovered. Appends still need a quorum. */
    async startRecovered(t: TestContext | null, ports: number[], environment: Environment = {}) {
      return (await newClusterWithPorts(t, ports)).startRecovered(environment);
    },

    /** Starts a master and `count` secondaries s1, s2 ..., and waits until all are Healthy. */
    async startCluster(
      t: TestContext,
      options: { count?: number; master?: Environment; secondary?: Environment } = {},
    ): Promise<Cluster<Node>> {
      const environment = (id: string) =>
        id === FIXED_MASTER
          ? { ...FAST, ...options.master }
          : { FAULT_INJECTION: true, ...options.secondary };
      const cluster = new TestCluster(t, { runtime, environment });
      await cluster.launch(1 + (options.count ?? 2));
      const master = await cluster.waitUntilHealthy();
      const secondaries = cluster.others(master).map((node) => node.process);
      const [s1, s2] = secondaries as [Node, Node];
      return { master: master.process, secondaries, s1, s2 };
    },

    /** Starts a master and s1, but not yet s2: a quorum, but not all nodes. */
    async startDegraded(t: TestContext, environment: Environment = {}): Promise<Degraded<Node>> {
      const cluster = await new TestCluster(t, { runtime }).addAll(['s1', 's2']);
      const s1 = await cluster.start('s1');
      const master = await cluster.start(FIXED_MASTER, { ...FAST, ...environment });
      await untilHealth(master, { status: 'degraded' });
      return { master, s1, startSecond: () => cluster.start('s2') };
    },

    /** A cluster with disks. The test starts each node. */
    newDiskCluster(t: TestContext, environment: Environment = {}): TestCluster<Node> {
      return new TestCluster(t, {
        runtime,
        disks: true,
        environment: (id) => (id === FIXED_MASTER ? { ...FAST, ...environment } : environment),
      });
    },
  };
}
