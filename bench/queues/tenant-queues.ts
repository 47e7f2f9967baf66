/** The queues of the `tenants` scenario: one server that syncs each enqueue to disk, with the jobs of many tenants. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from '../consumers/log-queue.ts';
import { runUntilStopped, type Workers } from '../consumers/queue.ts';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { startCluster } from '../measure/cluster.ts';
import { requireLibrary } from '../peers/libraries.ts';
import { startPostgres } from '../peers/postgres.ts';
import { settings } from '../settings.ts';
import { openBullMq } from './bullmq.ts';
import { JOB, QUEUE } from './job-queue.ts';

const BATCH = 1000;
/** How long a handler of pg-boss pauses after a fetch without a job, in ms. */
const POLL_MS = 5;

type Job = typeof JOB & { readonly tenant: string };

export interface TenantQueue {
  readonly name: string;
  /** Enqueues this many jobs in bulk. */
  add(tenant: string, count: number): Promise<unknown>;
  /** Leaves no job to deliver. */
  clear(): Promise<unknown>;
  startWorker(concurrency: number, handle: (job: Job) => Promise<void>): Workers;
}

export async function startLogTenants(): Promise<TenantQueue> {
  const disks = temporaryDirectory(settings.diskDirectory);
  const { master } = await startCluster(0, { disks, environment: { FSYNC: 'always' } });
  const producer = createClient(master.port);
  const worker = createClient(master.port);
  const definition = { tags: [QUEUE], orderBy: 'tenant:', from: 'end' } as const;
  await producer.createConsumer(QUEUE, definition);
  return {
    name: 'replicated-log',
    async add(tenant, count) {
      const tags = [QUEUE, `tenant:${tenant}`];
      for (let left = count; left > 0; left -= BATCH) {
        const batch = new Array(Math.min(left, BATCH)).fill(JSON.stringify({ ...JOB, tenant }));
        await producer.append(batch, { tags });
      }
    },
    async clear() {
      await producer.deleteConsumer(QUEUE);
      await producer.createConsumer(QUEUE, definition);
    },
    startWorker: (concurrency, handle) =>
      runUntilStopped((signal) =>
        worker.consume(QUEUE, { ...definition, concurrency, signal }, ({ message }) =>
          handle(JSON.parse(message)),
        ),
      ),
  };
}

/** Its free edition has no groups, so the jobs of one tenant also run side by side. */
export async function startBullMqTenants(): Promise<TenantQueue> {
  const { queue, startWorker } = await openBullMq();
  return {
    name: 'BullMQ',
    add: (tenant, count) =>
      queue.addBulk(new Array(count).fill({ name: 'job', data: { ...JOB, tenant } })),
    clear: () => queue.obliterate(),
    startWorker: (concurrency, handle) => startWorker(concurrency, ({ data }) => handle(data)),
  };
}

/** Each handler fetches its next job itself, because the workers of pg-boss pause between single jobs. */
export async function startPgBossTenants(): Promise<TenantQueue> {
  const { PgBoss } = requireLibrary('pg-boss');
  const boss = new PgBoss({ connectionString: await startPostgres() });
  await boss.start();
  await boss.createQueue(QUEUE);
  return {
    name: 'pg-boss',
    async add(tenant, count) {
      const job = { data: { ...JOB, tenant }, group: { id: tenant } };
      await boss.insert(QUEUE, new Array(count).fill(job));
      // In production, autovacuum gives the planner these statistics.
      if (count > 1) await boss.getDb().executeSql('ANALYZE pgboss.job');
    },
    clear: () => boss.deleteAllJobs(),
    startWorker: (concurrency, handle) =>
      runUntilStopped((signal) => {
        const loop = async () => {
          while (!signal.aborted) {
            const [job] = await boss.fetch(QUEUE, { groupConcurrency: 1 });
            if (job === undefined) await sleep(POLL_MS);
            else await handle(job.data).then(() => boss.complete(QUEUE, job.id));
          }
        };
        return Promise.all(Array.from({ length: concurrency }, loop));
      }),
  };
}
