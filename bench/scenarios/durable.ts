/**
 * Appends as in production: three nodes that sync every write to disk, beside Redis and NATS that do
 * the same. `bench/README.md` describes the method.
 */
import { temporaryDirectory } from '../measure/cleanup.ts';
import { startCluster } from '../measure/cluster.ts';
import { loadTable } from '../measure/load-table.ts';
import { alternate, appending, type Target, throughLibrary } from '../measure/targets.ts';
import { startNats } from '../peers/nats.ts';
import { redisAppending, startRedis } from '../peers/redis.ts';
import { canNatsSync } from '../peers/versions.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const W = 3;
const SOCKETS = '64 raw sockets';

export const durable: Scenario = {
  name: 'durable',
  shows: '100-byte appends that three nodes sync to disk, through raw sockets and client libraries',
  async run({ load, peers }) {
    const disks = temporaryDirectory(settings.diskDirectory);
    const { master, pids } = await startCluster(2, { disks, environment: { FSYNC: 'always' } });
    const own = { port: master.port, pids };
    const redis = peers.has('redis') ? await startRedis(2, 'disk') : null;
    const nats = canNatsSync(peers.get('nats')) ? await startNats('disk') : null;
    const targets = [1, 64].flatMap((connections) => {
      const options = { variant: `${connections} at once`, connections, w: W };
      return [
        throughLibrary('client', own, options),
        ...(redis === null ? [] : [throughLibrary('ioredis', redis, options)]),
        ...(nats === null ? [] : [throughLibrary('nats.js', nats, options)]),
      ];
    });
    targets.push(appending('w=3', own, { w: W, variant: SOCKETS }));
    if (redis !== null) targets.push(redisAppending(redis, { variant: SOCKETS }));
    if (nats !== null) targets.push({ ...nats, variant: SOCKETS });
    const repetitions = await alternate(load, targets, settings.times);
    const baselines = {
      'to Redis': versusPeer('redis', 'ioredis'),
      'to NATS': versusPeer('nats', 'nats.js'),
    };
    return { tables: [loadTable(durable.shows, repetitions, baselines)] };
  },
};

function versusPeer(server: string, library: string) {
  return ({ variant }: Target) => ({ kind: variant === SOCKETS ? server : library, variant });
}
