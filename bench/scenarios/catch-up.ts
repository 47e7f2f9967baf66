/** Catch-up of an empty secondary on a large log: its duration, and its effect on appends. */
import { freePort } from '../../test/support/nodes/port.ts';
import { type Arrival, arrival, arrivalRow, arrivalTable } from '../measure/arrival.ts';
import { fill, health, startMaster, startSecondary, untilStatus } from '../measure/cluster.ts';
import type { Slice } from '../measure/load.ts';
import { loadTable } from '../measure/load-table.ts';
import { type MeasuredProcess, until } from '../measure/processes.ts';
import { computeSpread } from '../measure/statistics.ts';
import { appending } from '../measure/targets.ts';
import { fillRedis, follow, startRedisServer } from '../peers/redis.ts';
import { settings } from '../settings.ts';
import type { Context, Scenario } from './scenario.ts';

const { messages } = settings;
/** Short, to measure the transfer and not the time to detect the secondary. */
const HEARTBEAT_INTERVAL_MS = 100;

export const catchUp: Scenario = {
  name: 'catch-up',
  shows: `catch-up of an empty secondary on ${messages.toLocaleString('en-US')} messages of 100 bytes, with a heartbeat every ${HEARTBEAT_INTERVAL_MS} ms`,
  async run({ load, peers }) {
    const { port } = await startSecondary(1);
    const newPort = await freePort();
    const master = await startMaster([port, newPort], { environment: { HEARTBEAT_INTERVAL_MS } });
    await until('a quorum', async () => (await health(master)).status === 'degraded');
    await fill(master, messages, 2);
    const redis = peers.has('redis') ? await startRedisServer() : null;
    if (redis !== null) await fillRedis(redis, messages);

    const target = appending('w=1', { port: master.port, pids: { master: master.pid } });
    const spec = { port: master.port, request: target.request, connections: 16, warmUpMs: 0 };
    const append = () => load.begin({ ...spec, measureMs: null }, target.pids);
    const { measureMs, firstMs } = settings.times;
    await load.run({ ...spec, measureMs: firstMs }, target.pids);
    const alone: Arrival[] = [];
    const loaded: Arrival[] = [];
    const syncs: number[] = [];
    const undisturbed: Slice[] = [];
    const duringCatchUp: Slice[] = [];
    for (let round = 0; round < settings.repeats; round += 1) {
      alone.push((await join(master, newPort)).arrived);
      if (redis !== null) syncs.push(await syncRedis(redis));
      undisturbed.push(await load.run({ ...spec, measureMs }, target.pids));
      const { arrived, slice } = await join(master, newPort, append);
      loaded.push(arrived);
      if (slice !== null) duringCatchUp.push(slice);
    }
    const rows = [arrivalRow('alone', alone), arrivalRow('beside appends', loaded)];
    if (redis !== null) rows.push(['a replica of Redis', null, computeSpread(syncs), null]);
    const slices = new Map([
      [{ ...target, variant: 'without catch-up' }, undisturbed],
      [{ ...target, variant: 'one joins' }, duringCatchUp],
    ]);
    const title = '100-byte appends during the catch-up, w=1, 16 connections';
    return { tables: [arrivalTable(catchUp.shows, rows), loadTable(title, slices, {})] };
  },
};

/** Starts the second secondary, waits until it has caught up, and kills it. */
async function join(
  master: MeasuredProcess,
  port: number,
  append?: () => ReturnType<Context['load']['begin']>,
): Promise<{ arrived: Arrival; slice: Slice | null }> {
  const secondary = await startSecondary(2, { PORT: port });
  const { at } = await secondary.waitForEvent('listening');
  const appends = await append?.();
  const arrived = await arrival(master, 's2', secondary, at, messages);
  const slice = (await appends?.end()) ?? null;
  await secondary.kill();
  await untilStatus(master, 's2', ['Suspected', 'Unhealthy']);
  return { arrived, slice };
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
