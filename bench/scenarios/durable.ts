/**
 * Appends as in production: three nodes that sync every write to disk, beside Redis and NATS that do
 * the same. `docs/benchmark.md` describes the method.
 */
import { createProtocol } from '../load/protocols.ts';
import { sendOnce } from '../load/send-once.ts';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { startCluster } from '../measure/cluster.ts';
import { loadTable, versus } from '../measure/load-table.ts';
import { computeSpread } from '../measure/statistics.ts';
import { alternate, appending, type Target, throughLibrary } from '../measure/targets.ts';
import { startNats } from '../peers/nats.ts';
import { canNatsSync } from '../peers/peers.ts';
import { buildWaitAofRequest, type Redis, redisAppending, startRedis } from '../peers/redis.ts';
import type { Table } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

/** The numbers of concurrent appends. */
const CONCURRENCIES = [1, 64];
const W = 3;

export const durable: Scenario = {
  name: 'durable',
  shows: '100-byte appends that three nodes sync to disk, through raw sockets and client libraries',
  async run({ load, peers }) {
    const disks = temporaryDirectory(settings.diskDirectory);
    const { master, pids } = await startCluster(2, { disks, environment: { FSYNC: 'always' } });
    const own = { port: master.port, pids };
    const redis = peers.has('redis') ? await startRedis(2, 'disk') : null;
    const nats = canNatsSync(peers.get('nats')) ? await startNats('disk') : null;
    const targets = CONCURRENCIES.flatMap((connections) => {
      const options = { variant: `${connections} at once`, connections, w: W };
      const list = [appending('socket', own, options), throughLibrary('client', own, options)];
      if (redis !== null) list.push(...listRedisTargets(redis, options));
      if (nats !== null) list.push({ ...nats, variant: options.variant, connections });
      if (nats !== null) list.push(throughLibrary('nats.js', nats, options));
      return list;
    });
    const rounds = await alternate(load, targets, settings.times);
    const names = ['redis', 'WAITAOF', 'ioredis', 'nats', 'nats.js'];
    const baselines = Object.fromEntries(names.map((name) => [`to ${name}`, versus(name)]));
    const table = loadTable(durable.shows, rounds, baselines);
    return { tables: redis === null ? [table] : [table, await measureLoneWaitAof(redis)] };
  },
};

function listRedisTargets(
  redis: Redis,
  options: { variant: string; connections: number; w: number },
): Target[] {
  const plain = redisAppending(redis, options);
  const targets = [plain];
  // On one connection, a `WAITAOF` takes longer than a slice.
  if (options.connections > 1)
    targets.push({ ...plain, kind: 'WAITAOF', request: buildWaitAofRequest() });
  targets.push(throughLibrary('ioredis', redis, options));
  return targets;
}

async function measureLoneWaitAof({ port }: Redis): Promise<Table> {
  const times: number[] = [];
  for (let i = 0; i < settings.repeats; i += 1) {
    const start = performance.now();
    await sendOnce(port, createProtocol(buildWaitAofRequest()));
    times.push(performance.now() - start);
  }
  return {
    title: 'Redis: one XADD and WAITAOF for both replicas at a time',
    columns: ['ms'],
    rows: [[computeSpread(times)]],
  };
}
