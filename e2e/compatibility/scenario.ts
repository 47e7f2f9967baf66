/**
 * A short scenario for nodes of any release, which collects their logs and metrics. One cluster
 * starts, appends, loses a secondary and gets it back. Another elects a master, which transfers
 * leadership.
 */
import type { TestContext } from 'node:test';
import { append, health, request } from '../../harness/support/http/client.ts';
import {
  type LogLine,
  type NodeProcess,
  PROCESSES,
} from '../../harness/support/nodes/node-process.ts';
import type { OldRelease } from '../../harness/support/nodes/old-release.ts';
import { isClusterHealthy, type Member, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** The logs and metrics of the nodes. */
export interface Telemetry {
  readonly logs: readonly LogLine[];
  /** The bodies of `GET /metrics`. */
  readonly metrics: readonly string[];
}

const SETTINGS = { LOG_LEVEL: 'debug', FAULT_INJECTION: true };

/** @param release the version of all nodes; null for the current one */
export async function runScenario(t: TestContext, release: OldRelease | null): Promise<Telemetry> {
  const [one, other] = await Promise.all([
    runFixedMaster(t, release),
    runElectedMaster(t, release),
  ]);
  return { logs: [...one.logs, ...other.logs], metrics: [...one.metrics, ...other.metrics] };
}

async function runFixedMaster(t: TestContext, release: OldRelease | null): Promise<Telemetry> {
  const cluster = processes.newDiskCluster(t, SETTINGS);
  const runtime = release ?? PROCESSES;
  const secondary = (id: string) => cluster.start(id, {}, runtime);
  const [s1, lost] = [await secondary('s1'), await secondary('s2')];
  const master = await cluster.startRecovered({}, runtime);
  await waitFor('the cluster to be healthy', () => isClusterHealthy(master));
  for (const w of [3, 3, 9]) await append(master, { message: 'a', w }, { 'idempotency-key': 'k' });
  await lost.stop('SIGKILL');
  await waitFor('s2 to be Unhealthy', async () => {
    return (await health(master)).secondaries[1].status === 'Unhealthy';
  });
  const waiting = append(master, { message: 'b', w: 3 });
  const s2 = await secondary('s2');
  await waiting;
  await waitFor('the cluster to be healthy again', () => isClusterHealthy(master));
  return collect([master, s1, s2]);
}

async function runElectedMaster(t: TestContext, release: OldRelease | null): Promise<Telemetry> {
  const members = await processes.startMembers(t, 3, SETTINGS, { runtime: release ?? PROCESSES });
  const [first, next] = members.nodes as [Member, Member];
  const master = await members.waitUntilHealthy();
  await append(master, { message: 'a', w: 3 });
  // Metric labels name the peers, so every run must end with the same master.
  if (master !== first) await members.changeMaster(first);
  await members.changeMaster(next);
  await members.waitUntilHealthy();
  return collect(members.nodes.map((member) => member.process));
}

async function collect(nodes: readonly NodeProcess[]): Promise<Telemetry> {
  const pages = await Promise.all(nodes.map(({ url }) => request(`${url}/metrics`)));
  for (const node of nodes) await node.stop();
  return { metrics: pages.map(({ body }) => body), logs: nodes.flatMap(({ log }) => log) };
}
