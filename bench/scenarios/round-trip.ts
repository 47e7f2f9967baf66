/**
 * One message at a time, from its append to its handler, and from a backlog on one key, beside Redis.
 * `bench/README.md` describes the method.
 */
import { type OneKeyQueue, startOneKeyLog, startOneKeyRedis } from '../consumers/one-key.ts';
import { draining, type Workers } from '../consumers/queue.ts';
import { compareRates } from '../consumers/rates.ts';
import type { Contender } from '../measure/compare.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

/** The messages of one slice. */
const MESSAGES = settings.isQuick ? 200 : 500;

export const roundTrip: Scenario = {
  name: 'round-trip',
  shows: 'one worker handles the 100-byte messages of one key, on three nodes in memory',
  async run({ peers }) {
    const queues = new Map([['consume()', await startOneKeyLog()]]);
    if (peers.has('redis')) queues.set('ioredis', await startOneKeyRedis());
    const chains = [...queues].map(([name, queue]) => chaining(name, queue));
    const backlogs = [...queues].map(([name, queue]) => draining(name, queue, MESSAGES));
    const chain = await compareRates(
      'append, handler and ack, one message at a time',
      chains,
      MESSAGES,
    );
    return { tables: [chain, await compareRates('a backlog on one key', backlogs, MESSAGES)] };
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
