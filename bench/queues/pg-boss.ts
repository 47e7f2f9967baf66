/** pg-boss with its default options, on one Postgres server. */
import { runUntilStopped } from '../consumers/queue.ts';
import { requireLibrary } from '../peers/libraries.ts';
import { startPostgres } from '../peers/postgres.ts';
import { JOB, type JobQueue, QUEUE } from './job-queue.ts';

export async function startPgBoss(): Promise<JobQueue> {
  const { PgBoss } = requireLibrary('pg-boss');
  const boss = new PgBoss(await startPostgres());
  await boss.start();
  await boss.createQueue(QUEUE);
  return {
    name: 'pg-boss',
    enqueue: () => boss.send(QUEUE, JOB),
    async add(count) {
      await boss.insert(QUEUE, new Array(count).fill({ data: JOB }));
      // In production, autovacuum gives the planner these statistics.
      await boss.getDb().executeSql('ANALYZE pgboss.job');
    },
    clear: () => boss.deleteAllJobs(),
    // By default, `work` pauses between its polls.
    startWorker: (batchSize, onMessage) =>
      runUntilStopped(async (signal) => {
        while (!signal.aborted) {
          const jobs: { id: string }[] = await boss.fetch(QUEUE, { batchSize });
          const ids = jobs.map(({ id }) => id);
          await Promise.all(ids.map(async (id) => onMessage(id)));
          if (ids.length > 0) await boss.complete(QUEUE, ids);
        }
      }),
  };
}
