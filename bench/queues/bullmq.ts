/** BullMQ with its default options, on one Redis server with `appendfsync always`. */
import type { Workers } from '../consumers/queue.ts';
import { requireLibrary, type Untyped } from '../peers/libraries.ts';
import { startRedisServer } from '../peers/redis.ts';
import { JOB, type JobQueue, QUEUE } from './job-queue.ts';

/** Starts a server, and returns its queue and a function that starts a worker. */
export async function openBullMq() {
  const { Queue, Worker } = requireLibrary('bullmq');
  const { port } = await startRedisServer('disk');
  const connection = { host: '127.0.0.1', port };
  const queue = new Queue(QUEUE, { connection });
  const startWorker = (concurrency: number, handle: (job: Untyped) => Promise<void>): Workers => {
    const worker = new Worker(QUEUE, handle, { connection, concurrency });
    const stop = () => worker.close();
    return { running: new Promise((_, reject) => worker.on('error', reject)), stop };
  };
  return { queue, startWorker };
}

export async function startBullMq(): Promise<JobQueue> {
  const { queue, startWorker } = await openBullMq();
  return {
    name: 'BullMQ',
    enqueue: () => queue.add('job', JOB),
    readId: ({ id }) => id,
    add: (count) => queue.addBulk(new Array(count).fill({ name: 'job', data: JOB })),
    clear: () => queue.obliterate(),
    startWorker: (concurrency, onMessage) =>
      startWorker(concurrency, async ({ id }) => onMessage(id)),
  };
}
