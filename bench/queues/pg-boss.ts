/** pg-boss with its default options, on one Postgres server. */
import { once } from 'node:events';
import { type OnMessage, runUntilStopped, type Workers } from '../consumers/queue.ts';
import { requireLibrary, type Untyped } from '../peers/libraries.ts';
import { startPostgres } from '../peers/postgres.ts';
import { JOB, type JobQueue, QUEUE } from './job-queue.ts';

/** The shortest interval that pg-boss accepts. After a full batch, it fetches again at once. */
const WORKER = { pollingIntervalSeconds: 0.5, batchSize: 1000, burstWhenBatchFull: true };

/** With `notifies`, the worker is that of pg-boss with `useListenNotify`. Otherwise it fetches without a pause. */
export async function startPgBoss({ notifies = false } = {}): Promise<JobQueue> {
  const { PgBoss } = requireLibrary('pg-boss');
  const boss = new PgBoss({ connectionString: await startPostgres(), useListenNotify: notifies });
  await boss.start();
  await boss.createQueue(QUEUE, { notify: notifies });
  return {
    name: 'pg-boss',
    enqueue: () => boss.send(QUEUE, JOB),
    readId: (id) => id,
    async add(count) {
      await boss.insert(QUEUE, new Array(count).fill({ data: JOB }));
      // In production, autovacuum gives the planner these statistics.
      await boss.getDb().executeSql('ANALYZE pgboss.job');
    },
    clear: () => boss.deleteAllJobs(),
    startWorker: (batchSize, onMessage) =>
      notifies
        ? startOwnWorker(boss, QUEUE, onMessage)
        : startFetchLoop(boss, batchSize, onMessage),
  };
}

export function startOwnWorker(boss: Untyped, queue: string, onMessage: OnMessage): Workers {
  return runUntilStopped(async (signal) => {
    const stopped = once(signal, 'abort');
    await boss.work(queue, WORKER, async (jobs: { id: string }[]) => {
      for (const { id } of jobs) onMessage(id);
    });
    await stopped;
    await boss.offWork(queue, { wait: true });
  });
}

function startFetchLoop(boss: Untyped, batchSize: number, onMessage: OnMessage): Workers {
  return runUntilStopped(async (signal) => {
    while (!signal.aborted) {
      const jobs: { id: string }[] = await boss.fetch(QUEUE, { batchSize });
      const ids = jobs.map(({ id }) => id);
      await Promise.all(ids.map(async (id) => onMessage(id)));
      if (ids.length > 0) await boss.complete(QUEUE, ids);
    }
  });
}
