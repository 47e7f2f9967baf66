/** Our job queue: a tag and its consumer, on one node with `FSYNC=always`. */
import { createClient } from '../consumers/log-queue.ts';
import { runUntilStopped } from '../consumers/queue.ts';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { startCluster } from '../measure/cluster.ts';
import { settings } from '../settings.ts';
import { JOB, type JobQueue, QUEUE } from './job-queue.ts';

export async function startLogQueue(): Promise<JobQueue & { readonly port: number }> {
  const disks = temporaryDirectory(settings.diskDirectory);
  const { master } = await startCluster(0, { disks, environment: { FSYNC: 'always' } });
  const producer = createClient(master.port);
  const worker = createClient(master.port);
  const tags = [QUEUE];
  const definition = { tags, from: 'end' } as const;
  await producer.createConsumer(QUEUE, definition);
  // The peers' libraries also serialize and parse each job.
  const enqueue = () => producer.append(JSON.stringify(JOB), { tags });
  return {
    name: 'replicated-log',
    port: master.port,
    enqueue,
    readId: ({ seq }) => seq,
    add: (count) => Promise.all(Array.from({ length: count }, enqueue)),
    async clear() {
      await producer.deleteConsumer(QUEUE);
      await producer.createConsumer(QUEUE, definition);
    },
    startWorker: (concurrency, onMessage) =>
      runUntilStopped((signal) =>
        worker.consume(QUEUE, { ...definition, concurrency, signal }, async ({ seq, message }) => {
          JSON.parse(message);
          onMessage(seq);
        }),
      ),
  };
}
