/** Starts masters with their secondaries, and fills their logs. */
import { type Health, type MasterHealth, ReplicatedLogClient } from '../../src/client.ts';
import { protocolOf } from '../load/protocols.ts';
import { sendOnce } from '../load/send-once.ts';
import { type Environment, type ServerProcess, startScript, until } from './processes.ts';
import { appendRequest } from './requests.ts';

/** The environment of a new node, by its name: `master`, `s1`, `s2` ... */
type EnvironmentOf = (node: string) => Environment;

export interface Cluster {
  readonly master: ServerProcess;
  readonly secondaries: readonly ServerProcess[];
  /** For `Target.pids`. */
  readonly pids: Readonly<Record<string, number>>;
}

const emptyEnvironment: EnvironmentOf = () => ({});

export function startSecondary(
  number: number,
  env: Environment = {},
  options: readonly string[] = [],
): Promise<ServerProcess> {
  return startScript('src/secondary.ts', { PORT: 0, NODE_ID: `s${number}`, ...env }, options);
}

/** Starts a master for the secondaries on these ports. It may not be ready yet. */
export function startMaster(
  ports: readonly number[],
  env: Environment = {},
  options: readonly string[] = [],
): Promise<ServerProcess> {
  const secondaries = ports.map((port, i) => `s${i + 1}=http://127.0.0.1:${port}`).join(',');
  return startScript('src/master.ts', { PORT: 0, SECONDARIES: secondaries, ...env }, options);
}

/**
 * Starts a master and `count` secondaries, and waits until all are Healthy.
 *
 * @param options runtime options for each node
 */
export async function startCluster(
  count: number,
  envOf = emptyEnvironment,
  options: readonly string[] = [],
): Promise<Cluster> {
  const secondaries = await Promise.all(
    Array.from({ length: count }, (_, i) => startSecondary(i + 1, envOf(`s${i + 1}`), options)),
  );
  const ports = secondaries.map(({ port }) => port);
  const master = await startMaster(ports, envOf('master'), options);
  await until('a healthy cluster', async () => (await health(master)).status === 'ok');
  const names = secondaries.map(({ pid }, i) => [`s${i + 1}`, pid]);
  return { master, secondaries, pids: { master: master.pid, ...Object.fromEntries(names) } };
}

export function health({ port }: ServerProcess): Promise<Health> {
  return new ReplicatedLogClient({ nodes: [`http://127.0.0.1:${port}`] }).health();
}

export async function masterHealth(master: ServerProcess): Promise<MasterHealth> {
  const report = await health(master);
  if (report.role === 'master') return report;
  throw new Error(`${report.nodeId} is not the master`);
}

/**
 * Appends 100-byte messages in batches of 1000 over four connections. It avoids the project's
 * client, which gives each append an idempotency key that takes memory and is replicated with the
 * entry.
 */
export async function fill({ port }: ServerProcess, messages: number, w: number): Promise<void> {
  const BATCH = 1000;
  const batch = protocolOf(appendRequest(100, BATCH, w));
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
  master: ServerProcess,
  id: string,
  statuses: string[],
): Promise<void> {
  await until(`${id} to be ${statuses.join(' or ')}`, async () => {
    const secondary = (await masterHealth(master)).secondaries.find((each) => each.id === id);
    return secondary !== undefined && statuses.includes(secondary.status);
  });
}
