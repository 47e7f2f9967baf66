/**
 * One message at a time, from its append to its handler, and from a backlog on one key, beside Redis.
 * `docs/benchmark.md` describes the method.
 */
import { type OneKeyQueue, startOneKeyLog, startOneKeyRedis } from '../consumers/one-key.ts';
import { draining, type Workers } from '../consumers/queue.ts';
import { computeSpread } from '../measure/statistics.ts';
import type { Table } from '../report/table.ts';
import { settings } from '../settings.ts';
import { Comparison, type Contender } from '../tags/compare.ts';
import type { Scenario } from './scenario.ts';

/** The messages of one slice. */
const MESSAGES = settings.isQuick ? 200 : 3000;

export const roundTrip: Scenario = {
  name: 'round-trip',
  shows: 'one worker handles the 100-byte messages of one key, on three nodes in memory',
  async run({ peers }) {
    const queues = new Map([['consume()', await startOneKeyLog()]]);
    if (peers.has('redis')) queues.set('ioredis', await startOneKeyRedis());
    try {
      const chains = [...queues].map(([name, queue]) => chaining(name, queue));
      const backlogs = [...queues].map(([name, queue]) => draining(name, queue, MESSAGES));
      const chain = await measure('append, handler and ack, one message at a time', chains);
      return { tables: [chain, await measure('a backlog on one key', backlogs)] };
    } finally {
      for (const queue of queues.values()) await queue.close?.();
    }
  },
};

/** The producer appends the next message when it has its receipt, and the handler has been called. */
function chaining(name: string, queue: OneKeyQueue): Contender {
  let onHandled = () => {};
  let workers: Workers;
  const chain = async () => {
    for (let i = 0; i < MESSAGES; i += 1) {
      const handled = new Promise<void>((resolve) => {
        onHandled = resolve;
      });
      await Promise.all([queue.append(), handled]);
    }
  };
  return {
    name,
    pid: queue.pids,
    async prepare() {
      workers = queue.startWorkers(() => onHandled());
      return workers.stop;
    },
    step: () => Promise.race([chain(), workers.running]),
  };
}

/** @param contenders ours, and then ioredis if it is installed */
async function measure(title: string, contenders: readonly Contender[]): Promise<Table> {
  const result = await Comparison.run(contenders, 1, MESSAGES);
  const [, redis] = contenders;
  return {
    title,
    columns: ['', 'messages per second', 'to ioredis', 'CPU µs per message, three servers'],
    rows: contenders.map((contender) => [
      contender.name,
      computeSpread(result.values(contender, 'elapsedUs').map((us) => 1e6 / us)),
      redis === undefined ? null : result.ratio(redis, contender, 'elapsedUs'),
      computeSpread(result.values(contender, 'cpuUs')),
    ]),
  };
}
