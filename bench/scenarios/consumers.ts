/** Consuming a backlog: beside Redis and NATS, with `orderBy`, and with a stuck key. */

import { KEY_PREFIX, KEYS, LogQueue } from '../consumers/log-queue.ts';
import { startNatsQueue, startRedisQueue } from '../consumers/peer-queues.ts';
import { CONCURRENCY, drain, draining, type Queue, WORKERS } from '../consumers/queue.ts';
import { compareRates } from '../consumers/rates.ts';
import type { Contender } from '../measure/compare.ts';
import { numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

/** The messages of one slice. */
const MESSAGES = settings.isQuick ? KEYS : 2 * KEYS;
/** Consumed before the repetitions, because one slice is too short for V8 to optimize a node's code. */
const WARM_UP_MESSAGES = settings.isQuick ? 1000 : 5 * KEYS;
const BEHIND_STUCK_KEY = settings.messages / 2;

export const consumers: Scenario = {
  name: 'consumers',
  shows: `${WORKERS} workers with a concurrency of ${CONCURRENCY} share 100-byte messages, on three nodes in memory`,
  async run({ peers }) {
    const ordered = { orderBy: KEY_PREFIX };
    const stuck = await LogQueue.start(ordered);
    await stuck.blockKey(BEHIND_STUCK_KEY);
    const contenders = [
      await warmUp('consume()', await LogQueue.start()),
      await warmUp(`with orderBy over ${numberText(KEYS)} keys`, await LogQueue.start(ordered)),
      await warmUp(`with ${numberText(BEHIND_STUCK_KEY)} messages behind a stuck key`, stuck),
    ];
    if (peers.has('redis')) contenders.push(await warmUp('ioredis', await startRedisQueue()));
    if (peers.has('nats')) contenders.push(await warmUp('nats.js', await startNatsQueue()));
    return { tables: [await compareRates('a backlog', contenders, MESSAGES)] };
  },
};

async function warmUp(name: string, queue: Queue): Promise<Contender> {
  await queue.add(WARM_UP_MESSAGES);
  const finish = await drain(queue, WARM_UP_MESSAGES);
  await finish();
  return draining(name, queue, MESSAGES);
}
