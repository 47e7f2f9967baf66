/** Consuming a backlog: beside Redis and NATS, with `orderBy`, with a stuck key and with dead letters. */
import { computeSpread } from '../measure/statistics.ts';
import type { Peer } from '../peers/peers.ts';
import { numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import { type Aim, Comparison, type Contender, type Part } from '../tags/compare.ts';
import { KEY_PREFIX, KEYS, LogQueue } from './log-queue.ts';
import { startNatsQueue, startRedisQueue } from './peer-queues.ts';
import { CONCURRENCY, drain, draining, WORKERS } from './queue.ts';

/** The messages of one slice. */
const MESSAGES = settings.isQuick ? KEYS : 4 * KEYS;
/** Consumed before the rounds, because one slice is too short for V8 to optimize a node's code. */
const WARM_UP_MESSAGES = settings.isQuick ? 1000 : 10 * KEYS;
const BEHIND_STUCK_KEY = settings.messages / 2;
const DEAD_LETTERS = 1000;

const PEERS = [
  { peer: 'redis', server: 'Redis', library: 'ioredis', start: startRedisQueue, rate: 1, cpu: 1 },
  { peer: 'nats', server: 'NATS', library: 'nats', start: startNatsQueue, rate: 2, cpu: 0.5 },
] as const;

export async function measureThroughput(peers: ReadonlyMap<Peer, string>): Promise<Part> {
  const { plain, ordered, stuck, dead } = await startOwnContenders();
  const others = [];
  for (const each of PEERS) {
    const isAvailable = peers.has(each.peer);
    const queue = isAvailable ? await each.start() : null;
    const name = each.server;
    others.push({ ...each, queue, contender: queue && draining(name, queue, MESSAGES) });
  }
  const own = [plain, ordered, stuck, dead];
  const contenders = [...own, ...others.flatMap(({ contender }) => contender ?? [])];
  const queues = others.map(({ queue }) => queue);
  const result = await Comparison.run(contenders, 1, MESSAGES).finally(() =>
    Promise.all(queues.map((queue) => queue?.close?.())),
  );

  const aims: Aim[] = [
    ...others.map(
      ({ server, contender, rate }): Aim => [
        `messages per second, to ${server}`,
        contender && result.ratio(contender, plain, 'elapsedUs'),
        `at least ${rate}`,
      ],
    ),
    ...others.map(
      ({ server, contender, cpu }): Aim => [
        `server CPU per message, to ${server}`,
        contender && result.ratio(plain, contender),
        `at most ${cpu}`,
      ],
    ),
    [`server CPU ${ordered.name}, to without`, result.ratio(ordered, plain), 'at most 1.3'],
    [`server CPU ${stuck.name}, to without`, result.ratio(stuck, ordered), 'at most 2'],
    [`server CPU ${dead.name}, to without`, result.ratio(dead, ordered), 'at most 2'],
  ];
  const table = {
    title: `${WORKERS} workers with a concurrency of ${CONCURRENCY} consume ${numberText(MESSAGES)} messages`,
    columns: ['', 'messages per second', 'CPU µs per message, three servers'],
    rows: contenders.map((contender) => [
      contender.name,
      computeSpread(result.values(contender, 'elapsedUs').map((us) => 1e6 / us)),
      computeSpread(result.values(contender, 'cpuUs')),
    ]),
  };
  return { aims, tables: [table] };
}

/** Each has a cluster of its own, so that it gets only its own messages. */
async function startOwnContenders() {
  const start = async (
    name: string,
    orderBy?: string,
    prepare?: (queue: LogQueue) => Promise<void>,
  ): Promise<Contender> => {
    const queue = await LogQueue.start(orderBy);
    await prepare?.(queue);
    await queue.add(WARM_UP_MESSAGES);
    const finish = await drain(queue, WARM_UP_MESSAGES);
    await finish();
    return draining(name, queue, MESSAGES);
  };
  return {
    plain: await start('consume()'),
    ordered: await start(`with orderBy over ${numberText(KEYS)} keys`, KEY_PREFIX),
    stuck: await start(
      `with ${numberText(BEHIND_STUCK_KEY)} messages behind a stuck key`,
      KEY_PREFIX,
      (queue) => queue.blockKey(BEHIND_STUCK_KEY),
    ),
    dead: await start(`with ${numberText(DEAD_LETTERS)} dead letters`, KEY_PREFIX, (queue) =>
      queue.addDeadLetters(DEAD_LETTERS),
    ),
  };
}
