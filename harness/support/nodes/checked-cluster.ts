/**
 * The launcher in a test. After the test its nodes are stopped and its disks removed, and the test
 * fails if a node has logged a defect.
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { Launcher, type LauncherOptions } from '../../../src/lib/launcher/launcher.ts';
import type { ClusterNode, Incarnation, Runtime } from '../../../src/lib/launcher/node.ts';
import { type Environment, FIXED_MASTER } from '../../../src/lib/launcher/topology.ts';
import { type Health, readHealth } from '../../../src/lib/sdk/client/admin/health.ts';
import { health, post, type TestResponse } from '../http/client.ts';
import { DEADLINE_MS, waitFor } from '../wait.ts';
import { isTls } from './transport.ts';

/** The clusters of each test. */
const clustersByTest = new WeakMap<TestContext, Launcher<Incarnation>[]>();

/** The clusters of a test stop together, because one may use the nodes or the disks of another. */
function closeAfter(t: TestContext, cluster: Launcher<Incarnation>): void {
  const clusters = clustersByTest.get(t) ?? [];
  if (clusters.length === 0) t.after(() => closeAll(clusters));
  clustersByTest.set(t, clusters);
  clusters.push(cluster);
}

async function closeAll(clusters: readonly Launcher<Incarnation>[]): Promise<void> {
  await Promise.all(clusters.map((cluster) => cluster.stop()));
  await Promise.all(clusters.map((cluster) => cluster.close()));
  const nodes = clusters.flatMap((cluster) => cluster.nodes);
  for (const incarnation of nodes.flatMap((node) => node.incarnations)) {
    const defects = [...incarnation.events('defect'), ...incarnation.events('handler-failed')];
    assert.deepEqual(defects, []);
  }
}

export class TestCluster<Process extends Incarnation> extends Launcher<Process> {
  /** @param t null if the caller stops the nodes */
  constructor(t: TestContext | null, options: LauncherOptions<Process>) {
    super({ protocol: isTls ? 'https' : 'http', ...options });
    if (t !== null) closeAfter(t, this);
  }

  /** Starts a node, which is added first if it is new, and waits until it listens. */
  async start(
    id: string,
    environment: Environment = {},
    runtime?: Runtime<Process>,
  ): Promise<Process> {
    const node = this.has(id) ? this.node(id) : await this.add(id);
    return node.start(environment, runtime);
  }

  /**
   * Starts the fixed master for the secondaries added so far, and waits until it has recovered.
   * Appends still need a quorum.
   */
  async startRecovered(
    environment: Environment = {},
    runtime?: Runtime<Process>,
  ): Promise<Process> {
    const master = await this.start(FIXED_MASTER, environment, runtime);
    await waitFor('the master to recover', () => master.events('recovered')[0]);
    return master;
  }

  /** Sends `POST /handover` to the master. Without `to`, the master picks the target. */
  handOver(from: ClusterNode<Process>, to?: ClusterNode<Process>): Promise<TestResponse> {
    const { CLUSTER_TOKEN } = this.configure(from.id, from.port).environment;
    const headers = CLUSTER_TOKEN === undefined ? {} : { authorization: `Bearer ${CLUSTER_TOKEN}` };
    return post(`${from.url}/handover`, to === undefined ? {} : { to: to.id }, headers);
  }

  /** Transfers leadership, retrying until it succeeds; returns the previous master. */
  async changeMaster(to?: ClusterNode<Process>): Promise<ClusterNode<Process>> {
    const end = performance.now() + DEADLINE_MS;
    for (;;) {
      const from = await this.waitUntilHealthy();
      const { status, body } = await this.handOver(from, to);
      if (status === 200) return from;
      if (performance.now() > end) throw new Error(`the handover failed: ${JSON.stringify(body)}`);
    }
  }

  /** The file names in a node's directory, except those for the node's own bookkeeping. */
  files(id: string): string[] {
    const names = readdirSync(this.directory(id)).sort();
    return names.filter((name) => !/^(lock-|owner-|reserve$|checkpoint|scrub)/.test(name));
  }

  /** The names of a node's log segments, in order. */
  logFiles(id: string): string[] {
    return this.files(id).filter((name) => /^log.*\.ndjson(\.unsynced)?$/.test(name));
  }

  /** The path of a file in a node's directory; by default, of the active log segment. */
  file(id: string, name = this.logFiles(id).at(-1) ?? ''): string {
    return join(this.directory(id), name);
  }

  /** Uses the client of the tests, which validates the response. */
  protected override async fetchHealth(node: ClusterNode<Process>): Promise<Health> {
    return readHealth(await health(node));
  }
}
