/** A Redis consumer group through ioredis, and a JetStream pull consumer through nats.js. */
import { MESSAGE } from '../large-log/disk-log.ts';
import { until } from '../measure/processes.ts';
import { requireLibrary, type Untyped } from '../peers/libraries.ts';
import { startNats } from '../peers/nats.ts';
import { startRedis } from '../peers/redis.ts';
import { CONCURRENCY, type OnMessage, type Queue, WORKERS } from './queue.ts';

const STREAM = 'log';
const GROUP = 'bench';
const BATCH = 1000;

/** A primary and two replicas. */
export async function startRedisQueue(): Promise<Queue> {
  const { Redis } = requireLibrary('ioredis');
  const { port, pids } = await startRedis(2);
  const connections = Array.from({ length: WORKERS }, () => new Redis(port, '127.0.0.1'));
  const [first] = connections;
  await first.xgroup('CREATE', STREAM, GROUP, '0', 'MKSTREAM');
  return {
    pids: Object.values(pids),
    async add(count) {
      for (let done = 0; done < count; done += BATCH) {
        const pipeline = first.pipeline();
        for (let i = 0; i < BATCH; i += 1) pipeline.xadd(STREAM, '*', 'm', MESSAGE);
        await execute(pipeline.wait(2, 0));
      }
    },
    startWorkers(onMessage) {
      const running = Promise.all(
        connections.map((redis, i) => runRedisWorker(redis, `worker-${i}`, onMessage)),
      );
      const stop = async () => {
        await running;
        const [pending] = await first.xpending(STREAM, GROUP);
        if (pending !== 0) throw new Error(`Redis has ${pending} messages without an ack`);
      };
      return { running, stop };
    },
  };
}

/** One round trip acknowledges a batch, reads the next, and waits for a replica. Ends at the end of the stream. */
async function runRedisWorker(redis: Untyped, name: string, onMessage: OnMessage): Promise<void> {
  let ids: string[] = [];
  do {
    const pipeline = redis.pipeline();
    if (ids.length > 0) pipeline.xack(STREAM, GROUP, ...ids);
    pipeline.xreadgroup('GROUP', GROUP, name, 'COUNT', CONCURRENCY, 'STREAMS', STREAM, '>');
    const streams = (await execute(pipeline.wait(1, 0))).at(-2);
    ids = (streams?.[0][1] ?? []).map(([id]: [string]) => id);
    await Promise.all(ids.map(async (id) => onMessage(id)));
  } while (ids.length > 0);
}

export async function execute(pipeline: Untyped): Promise<Untyped[]> {
  return (await pipeline.exec()).map(([error, result]: [Error | null, unknown]) => {
    if (error) throw error;
    return result;
  });
}

/** Three servers; the stream and its consumer are in memory, with three replicas. */
export async function startNatsQueue(): Promise<Queue> {
  const { connect } = requireLibrary('nats');
  const { port, pids } = await startNats();
  const connections: Untyped[] = await Promise.all(
    Array.from({ length: WORKERS }, () => connect({ servers: `127.0.0.1:${port}` })),
  );
  const [first] = connections;
  const manager = await first.jetstreamManager();
  const config = { durable_name: GROUP, ack_policy: 'explicit', mem_storage: true };
  await until('a NATS consumer', () => manager.consumers.add(STREAM, config));
  const consumers = await Promise.all(
    connections.map((nats) => nats.jetstream().consumers.get(STREAM, GROUP)),
  );
  const stream = first.jetstream({ timeout: 60_000 });
  const bytes = new TextEncoder().encode(MESSAGE);
  return {
    pids: Object.values(pids),
    async add(count) {
      for (let done = 0; done < count; done += BATCH)
        await Promise.all(Array.from({ length: BATCH }, () => stream.publish(STREAM, bytes)));
    },
    startWorkers(onMessage) {
      const callback = async (message: Untyped) => {
        await onMessage(message.seq);
        message.ack();
      };
      const started = Promise.all(
        consumers.map((consumer) => consumer.consume({ max_messages: CONCURRENCY, callback })),
      );
      const running = started.then((all) => Promise.all(all.map((each) => each.closed())));
      const stop = async () => {
        await until('NATS to record all acks', async () => {
          return (await manager.consumers.info(STREAM, GROUP)).num_ack_pending === 0;
        });
        await Promise.all((await started).map((each) => each.close()));
        // Otherwise the next messages could go to a pull request that is still open.
        await Promise.all(connections.map((nats) => nats.flush()));
      };
      return { running, stop };
    },
  };
}
