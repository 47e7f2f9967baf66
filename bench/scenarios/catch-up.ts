/** Catch-up of an empty secondary on a large log, beside a Redis replica. */
import { freePort } from '../../harness/support/nodes/port.ts';
import { fill, health, startMaster, startSecondary, untilStatus } from '../measure/cluster.ts';
import { type MeasuredProcess, until } from '../measure/processes.ts';
import { computeSpread } from '../measure/statistics.ts';
import { fillRedis, follow, startRedisServer } from '../peers/redis.ts';
import { listFigures, numberText } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const { messages } = settings;
/** Short, to measure the transfer and not the time to detect the secondary. */
const HEARTBEAT_INTERVAL_MS = 100;

export const catchUp: Scenario = {
  name: 'catch-up',
  shows: `catch-up of an empty secondary on ${messages.toLocaleString('en-US')} messages of 100 bytes, with a heartbeat every ${HEARTBEAT_INTERVAL_MS} ms`,
  async run({ peers }) {
    const { port } = await startSecondary(1);
    const newPort = await freePort();
    const master = await startMaster([port, newPort], { environment: { HEARTBEAT_INTERVAL_MS } });
    await until('a quorum', async () => (await health(master)).status === 'degraded');
    await fill(master, messages, 2);
    const redis = peers.has('redis') ? await startRedisServer() : null;
    if (redis !== null) await fillRedis(redis, messages);

    const ours: number[] = [];
    const theirs: number[] = [];
    for (let repetition = 0; repetition < settings.repeats; repetition += 1) {
      ours.push(await join(master, newPort));
      if (redis !== null) theirs.push(await syncRedis(redis));
    }
    const figures = {
      [`an empty secondary catches up on ${numberText(messages)} messages, ms`]:
        computeSpread(ours),
      ...(redis !== null && { 'the same for a Redis replica, ms': computeSpread(theirs) }),
    };
    return { tables: [listFigures(catchUp.shows, figures)] };
  },
};

/** The time from when a new secondary listens until it has all messages, in ms. */
async function join(master: MeasuredProcess, port: number): Promise<number> {
  const secondary = await startSecondary(2, { PORT: port });
  const start = performance.now();
  await until('s2 to catch up', async () => (await health(secondary)).length >= messages);
  const ms = performance.now() - start;
  await secondary.kill();
  await untilStatus(master, 's2', ['Suspected', 'Unhealthy']);
  return ms;
}

/** The time of a full synchronisation of an empty replica, in ms. */
async function syncRedis(primary: MeasuredProcess): Promise<number> {
  const replica = await startRedisServer();
  const start = performance.now();
  await follow(replica, primary.port);
  const ms = performance.now() - start;
  await replica.kill();
  return ms;
}
