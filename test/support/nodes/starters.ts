import type { TestContext } from 'node:test';
import { type HasUrl, health, messages, untilHealth, waitForMessages } from '../http/client.ts';
import { waitFor } from '../wait.ts';
import { type Environment, type RunningNode, stopAll } from './node-process.ts';
import { freePort } from './port.ts';
import { urlAt } from './transport.ts';

/** Short heartbeat intervals, to keep tests fast. */
export const FAST = { HEARTBEAT_INTERVAL_MS: 100, HEARTBEAT_TIMEOUT_MS: 500 };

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
  const { status, secondaries } = await health(master);
  return status === 'ok' && secondaries.every(({ complete }: { complete: boolean }) => complete);
}

/** Waits until all nodes have the same messages as the first. */
export async function waitForSameLog(first: HasUrl, ...others: HasUrl[]): Promise<void> {
  await waitForMessages(others, await messages(first));
}

/** The nodes that each test has started. */
const started = new WeakMap<TestContext, RunningNode[]>();

/** Registers a node to be stopped with the others when its test ends. */
function stopAfter(t: TestContext, node: RunningNode): void {
  const nodes = started.get(t) ?? [];
  if (nodes.length === 0) t.after(() => stopAll(nodes));
  started.set(t, nodes);
  nodes.push(node);
}

/**
 * Starts nodes and clusters. They are stopped after their test; if `t` is null, the caller stops
 * them.
 */
export class Starters<Node extends RunningNode> {
  readonly #create: (entry: 'master' | 'secondary', environment: Environment) => Node;

  constructor(create: (entry: 'master' | 'secondary', environment: Environment) => Node) {
    this.#create = create;
  }

  /** Starts a secondary, on a free port unless `PORT` is given. */
  readonly startSecondary = (t: TestContext | null, environment: Environment = {}): Promise<Node> =>
    this.#start(t, 'secondary', { NODE_ID: 's', ...environment });

  /** Starts a master for secondaries at these ports, named s1, s2 and so on. */
  readonly startMaster = (
    t: TestContext | null,
    ports: number[],
    environment: Environment = {},
  ): Promise<Node> => {
    const list = ports.map((port, index) => `s${index + 1}=${urlAt(port)}`);
    return this.#start(t, 'master', { SECONDARIES: list.join(','), ...environment });
  };

  /** Starts a master and waits until it has recovered. Appends still need a quorum. */
  readonly startRecovered = async (
    t: TestContext | null,
    ports: number[],
    environment: Environment = {},
  ): Promise<Node> => {
    const master = await this.startMaster(t, ports, environment);
    await waitFor('the master to recover', () => master.events('recovered')[0]);
    return master;
  };

  /** A cluster of a master and secondaries s1, s2 ..., all up and Healthy. */
  readonly startCluster = async (
    t: TestContext,
    options: { count?: number; master?: Environment; secondary?: Environment } = {},
  ): Promise<Cluster<Node>> => {
    const { count = 2, master: masterEnvironment = {}, secondary = {} } = options;
    const ids = Array.from({ length: count }, (_, i) => `s${i + 1}`);
    const secondaries = await Promise.all(
      ids.map((id) => this.startSecondary(t, { NODE_ID: id, FAULT_INJECTION: true, ...secondary })),
    );
    const ports = secondaries.map((node) => node.port);
    const master = await this.startMaster(t, ports, { ...FAST, ...masterEnvironment });
    await waitFor('the cluster to be ok', () => isClusterHealthy(master));
    const [s1, s2] = secondaries as Node[] as [Node, Node];
    return { master, secondaries, s1, s2 };
  };

  /** A master with s1 up and s2 not started yet: a quorum, but not all nodes. */
  readonly startDegraded = async (
    t: TestContext,
    environment: Environment = {},
  ): Promise<Degraded<Node>> => {
    const port = await freePort();
    const s1 = await this.startSecondary(t, { NODE_ID: 's1' });
    const master = await this.startMaster(t, [s1.port, port], { ...FAST, ...environment });
    await untilHealth(master, { status: 'degraded' });
    const startSecond = () => this.startSecondary(t, { NODE_ID: 's2', PORT: port });
    return { master, s1, startSecond };
  };

  async #start(
    t: TestContext | null,
    entry: 'master' | 'secondary',
    environment: Environment,
  ): Promise<Node> {
    const PORT = environment.PORT ?? (await freePort());
    const node = this.#create(entry, { ...environment, PORT });
    if (t !== null) stopAfter(t, node);
    return node.listening();
  }
}
