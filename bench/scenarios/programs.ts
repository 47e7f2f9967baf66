/**
 * Throughput of an application that awaits each append: with our client, bare `fetch`, and the
 * Redis and NATS clients.
 */
import type { LibraryName } from '../load/programs.ts';
import { startCluster } from '../measure/cluster.ts';
import { loadTable, versus } from '../measure/load-table.ts';
import { alternate, type Target, throughLibrary } from '../measure/targets.ts';
import { startNats } from '../peers/nats.ts';
import { startRedis } from '../peers/redis.ts';
import { settings } from '../settings.ts';
import type { Context, Scenario } from './scenario.ts';

/** The numbers of concurrent appends. */
const CONCURRENCIES = [1, 64, 1000];

export const programs: Scenario = {
  name: 'programs',
  shows:
    '100-byte appends through client libraries, each awaited, w=2, a master and two secondaries in memory',
  async run({ load, peers }) {
    const { master, pids } = await startCluster(2);
    const servers: [LibraryName, Pick<Target, 'port' | 'pids'>][] = [
      ['client', { port: master.port, pids }],
      ...(await startPeers(peers)),
    ];
    const targets = CONCURRENCIES.flatMap((connections) => {
      const options = { variant: `${connections} at once`, connections, w: 2 };
      const libraries = servers.map(([library, server]) =>
        throughLibrary(library, server, options),
      );
      // `fetch` would spend a whole slice on opening 1000 connections.
      if (connections > 64) return libraries;
      return [...libraries, throughLibrary('fetch', { port: master.port, pids }, options)];
    });
    const repetitions = await alternate(load, targets, settings.times);
    const names = ['ioredis', 'nats.js'];
    const baselines = Object.fromEntries(names.map((name) => [`to ${name}`, versus(name)]));
    return { tables: [loadTable(programs.shows, repetitions, baselines)] };
  },
};

async function startPeers(
  peers: Context['peers'],
): Promise<[LibraryName, Pick<Target, 'port' | 'pids'>][]> {
  const started: [LibraryName, Pick<Target, 'port' | 'pids'>][] = [];
  if (peers.has('redis')) started.push(['ioredis', await startRedis(2)]);
  if (peers.has('nats')) started.push(['nats.js', await startNats()]);
  return started;
}
