/** pg-boss, which sends in the application's transaction, with its own worker. */
import { requireLibrary } from '../peers/libraries.ts';
import { startOwnWorker } from '../queues/pg-boss.ts';
import type { TransactionalQueue } from './transactional-queue.ts';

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
    startWorker: (onMessage) => startOwnWorker(boss, queue, onMessage),
  };
}
