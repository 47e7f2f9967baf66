/** BullMQ with its default options, on one Redis server with `appendfsync always`. */
import { requireLibrary } from '../peers/libraries.ts';
import { startRedisServer } from '../peers/redis.ts';
import { JOB, type JobQueue, QUEUE } from './job-queue.ts';

export async function startBullMq(): Promise<JobQueue> {
  const { Queue, Worker } = requireLibrary('bullmq');
  const { port } = await startRedisServer('disk');
  const connection = { host: '127.0.0.1', port };
  const queue = new Queue(QUEUE, { connection });
  return {
    name: 'BullMQ',
    enqueue: () => queue.add('job', JOB),
    readId: ({ id }) => id,
    add: (count) => queue.addBulk(new Array(count).fill({ name: 'job', data: JOB })),
    clear: () => queue.obliterate(),
    startWorker(concurrency, onMessage) {
      const handle = async ({ id }: { id: string }) => onMessage(id);
      const worker = new Worker(QUEUE, handle, { connection, concurrency });
      const stop = () => worker.close();
      return { running: new Promise((_, reject) => worker.on('error', reject)), stop };
    },
  };
}
