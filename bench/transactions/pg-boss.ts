/** pg-boss, which sends in the application's transaction, with its own worker. */
import { once } from 'node:events';
import { runUntilStopped } from '../consumers/queue.ts';
import { requireLibrary } from '../peers/libraries.ts';
import type { TransactionalQueue } from './transactional-queue.ts';

/** The shortest interval that pg-boss accepts. After a full batch, it fetches again at once. */
const WORKER = { pollingIntervalSeconds: 0.5, batchSize: 1000, burstWhenBatchFull: true };

export async function startPgBoss(
  connectionString: string,
  useListenNotify: boolean,
): Promise<TransactionalQueue> {
  const { PgBoss } = requireLibrary('pg-boss');
  const boss = new PgBoss({ connectionString, useListenNotify });
  await boss.start();
  const queue = useListenNotify ? 'notified' : 'polled';
  await boss.createQueue(queue, { notify: useListenNotify });
  return {
    name: useListenNotify ? 'pg-boss with NOTIFY' : 'pg-boss',
    add: (tx, job) => boss.send(queue, job, { db: { executeSql: tx.query.bind(tx) } }),
    startWorker: (onMessage) =>
      runUntilStopped(async (signal) => {
        const stopped = once(signal, 'abort');
        await boss.work(queue, WORKER, async (jobs: { id: string }[]) => {
          for (const { id } of jobs) onMessage(id);
        });
        await stopped;
        await boss.offWork(queue, { wait: true });
      }),
  };
}
