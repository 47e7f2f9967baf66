/** The job queues that the `queues` and `traffic` scenarios compare. */
import type { Peer } from '../peers/versions.ts';
import { startBullMq } from './bullmq.ts';
import type { JobQueue } from './job-queue.ts';
import { startPgBoss } from './pg-boss.ts';
import { startLogQueue } from './replicated-log.ts';

/** Starts replicated-log first, and then each queue whose server is installed. */
export async function startSystems(
  peers: ReadonlyMap<Peer, string>,
  { pgBossNotifies = false } = {},
): Promise<JobQueue[]> {
  const systems: JobQueue[] = [await startLogQueue()];
  if (peers.has('redis')) systems.push(await startBullMq());
  if (peers.has('postgres')) systems.push(await startPgBoss({ notifies: pgBossNotifies }));
  return systems;
}

/** A column for each system, and then one for our ratio to each of the others. */
export function listColumns(unit: string, systems: readonly Pick<JobQueue, 'name'>[]): string[] {
  const names = systems.map(({ name }) => name);
  return [unit, ...names, ...names.slice(1).map((name) => `to ${name}`)];
}
