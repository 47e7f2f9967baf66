/** Starts the measured clusters, with the default settings of a node, and fills their logs. */
import { type Health, type MasterHealth, ReplicatedLogClient } from '../../src/client.ts';
import { Launcher, type LauncherOptions } from '../../src/lib/launcher/launcher.ts';
import type { ClusterNode, Runtime } from '../../src/lib/launcher/node.ts';
import { FIXED_MASTER } from '../../src/lib/launcher/topology.ts';
import { createProtocol } from '../load/protocols.ts';
import { sendOnce } from '../load/send-once.ts';
import { settings } from '../settings.ts';
import { temporaryDirectory } from './cleanup.ts';
import { type Environment, type MeasuredProcess, spawnScript, until } from './processes.ts';
import { appendRequest } from './requests.ts';

export type Member = ClusterNode<MeasuredProcess>;
export type Members = Launcher<MeasuredProcess>;

/** A fixed master and its secondaries. */
export interface Cluster {
  readonly master: MeasuredProcess;
  readonly secondaries: readonly MeasuredProcess[];
  /** For `Target.pids`. */
  readonly pids: Readonly<Record<string, number>>;
}

type Options = Partial<LauncherOptions<MeasuredProcess>>;

/** Runs the nodes from the output of `buildPackage`. */
export const PACKAGE: Runtime<MeasuredProcess> = {
  spawn: (entry, env) => spawnScript(['dist/cli.js', entry], env),
};

/** A cluster without nodes. By default they run the sources. */
export function newLauncher(options: Options = {}): Launcher<MeasuredProcess> {
  return new Launcher({
    runtime: { spawn: (entry, env) => spawnScript(`src/${entry}.ts`, env) },
    ...options,
  });
}

export async function startSecondary(
  number: number,
  env: Environment = {},
): Promise<MeasuredProcess> {
  return (await newLauncher().add(`s${number}`)).start(env);
}

/** Starts a master for the secondaries on these ports. It may not be ready yet. */
export async function startMaster(
  ports: readonly number[],
  options: Options = {},
): Promise<MeasuredProcess> {
  const launcher = newLauncher(options);
  for (const [index, port] of ports.entries()) await launcher.add(`s${index + 1}`, { port });
  return (await launcher.add(FIXED_MASTER)).start();
}

/** Starts a master and `count` secondaries, and waits until all are Healthy. */
export async function startCluster(count: number, options: Options = {}): Promise<Cluster> {
  const launcher = await newLauncher(options).launch(1 + count);
  await launcher.waitUntilHealthy();
  return listProcesses(launcher);
}

/** Starts members a, b, c and so on, with disks, and waits until all are Healthy. */
export async function startMembers(count: number, environment: Environment = {}): Promise<Members> {
  const disks = temporaryDirectory(settings.diskDirectory);
  const members = await newLauncher({ elections: true, disks, environment }).launch(count);
  await members.waitUntilHealthy();
  return members;
}

/** The current processes of a cluster with a fixed master. */
export function listProcesses(launcher: Launcher<MeasuredProcess>): Cluster {
  const master = launcher.node(FIXED_MASTER);
  const secondaries = launcher.others(master).map((node) => node.process);
  return { master: master.process, secondaries, pids: listPids(launcher) };
}

/** For `Target.pids`. */
export function listPids({ nodes }: Launcher<MeasuredProcess>): Record<string, number> {
  return Object.fromEntries(nodes.map((node) => [node.id, node.process.pid]));
}

export function health({ url }: MeasuredProcess): Promise<Health> {
  return new ReplicatedLogClient({ nodes: [url] }).health();
}

export async function masterHealth(master: MeasuredProcess): Promise<MasterHealth> {
  const report = await health(master);
  if (report.role === 'master') return report;
  throw new Error(`${report.nodeId} is not the master`);
}

/**
 * Appends 100-byte messages in batches of 1000 over four connections. It avoids the project's
 * client, which gives each append an idempotency key that takes memory and is replicated with the
 * entry.
 */
export async function fill({ port }: MeasuredProcess, messages: number, w: number): Promise<void> {
  const BATCH = 1000;
  const batch = createProtocol(appendRequest(100, BATCH, w));
  let left = messages / BATCH;
  const append = async () => {
    while (left > 0) {
      left -= 1;
      await sendOnce(port, batch);
    }
  };
  await Promise.all([append(), append(), append(), append()]);
}

/** Waits until the secondary has one of these statuses. */
export async function untilStatus(
  master: MeasuredProcess,
  id: string,
  statuses: string[],
): Promise<void> {
  await until(`${id} to be ${statuses.join(' or ')}`, async () => {
    const secondary = (await masterHealth(master)).secondaries.find((each) => each.id === id);
    return secondary !== undefined && statuses.includes(secondary.status);
  });
}
