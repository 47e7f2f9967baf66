/** One worker that handles one message at a time, in order: with `orderBy` on one key, and with Redis. */
import { MESSAGE } from '../large-log/disk-log.ts';
import { startCluster } from '../measure/cluster.ts';
import { requireLibrary } from '../peers/libraries.ts';
import { startRedis } from '../peers/redis.ts';
import { createClient, KEY_PREFIX, keyTag } from './log-queue.ts';
import { execute } from './peer-queues.ts';
import { type OnMessage, type Queue, runUntilStopped } from './queue.ts';

const NAME = 'bench';
/** How long a Redis worker blocks, and so how long it may take to stop, in ms. */
const BLOCK_MS = 100;

export interface OneKeyQueue extends Queue {
  /** Appends one message to a majority. */
  append(): Promise<unknown>;
}

/** A master and two secondaries in memory. The producer and the worker have a client each. */
export async function startOneKeyLog(): Promise<OneKeyQueue> {
  const { master, pids } = await startCluster(2);
  const producer = createClient(master.port);
  const tags = [keyTag(0)];
  return {
    pids: Object.values(pids),
    append: () => producer.append(MESSAGE, { tags, w: 2 }),
    async add(count) {
      await producer.append(Array(count).fill(MESSAGE), { tags, w: 3 });
    },
    startWorkers: (onMessage) =>
      runUntilStopped((signal) =>
        createClient(master.port).consume(NAME, { orderBy: KEY_PREFIX, signal }, async ({ seq }) =>
          onMessage(seq),
        ),
      ),
  };
}

/** A primary and two replicas. The producer and the worker have a connection each. */
export async function startOneKeyRedis(): Promise<OneKeyQueue> {
  const { Redis } = requireLibrary('ioredis');
  const { port, pids } = await startRedis(2);
  const producer = new Redis(port, '127.0.0.1');
  const worker = new Redis(port, '127.0.0.1');
  await producer.xgroup('CREATE', NAME, NAME, '0', 'MKSTREAM');
  const add = (count: number, replicas: number) => {
    const pipeline = producer.pipeline();
    for (let i = 0; i < count; i += 1) pipeline.xadd(NAME, '*', 'm', MESSAGE);
    return execute(pipeline.wait(replicas, 0));
  };
  /** One round trip acknowledges a message, reads the next, and waits for a replica. */
  const consume = async (onMessage: OnMessage, signal: AbortSignal) => {
    let id: string | undefined;
    while (id !== undefined || !signal.aborted) {
      const pipeline = worker.pipeline();
      if (id !== undefined) pipeline.xack(NAME, NAME, id);
      pipeline.xreadgroup('GROUP', NAME, NAME, 'COUNT', 1, 'BLOCK', BLOCK_MS, 'STREAMS', NAME, '>');
      id = (await execute(pipeline.wait(1, 0))).at(-2)?.[0][1][0][0];
      if (id !== undefined) await onMessage(id);
    }
  };
  return {
    pids: Object.values(pids),
    append: () => add(1, 1),
    async add(count) {
      await add(count, 2);
    },
    startWorkers: (onMessage) => runUntilStopped((signal) => consume(onMessage, signal)),
  };
}
