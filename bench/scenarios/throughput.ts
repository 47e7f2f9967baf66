/**
 * Single-message appends from 64 connections: the baseline server, every write concern, and the
 * peers.
 */
import { buildPackage } from '../large-log/master.ts';
import { PACKAGE, startCluster } from '../measure/cluster.ts';
import { computeRatio, loadTable, versus } from '../measure/load-table.ts';
import { alternate, appending, type Target } from '../measure/targets.ts';
import { startEtcd } from '../peers/etcd.ts';
import { startNats } from '../peers/nats.ts';
import { redisAppending, startRedis } from '../peers/redis.ts';
import { settings } from '../settings.ts';
import { startFloor } from './floor.ts';
import type { Context, Scenario } from './scenario.ts';

export const throughput: Scenario = {
  name: 'throughput',
  shows: 'appends of 100 bytes from 64 connections, a master and two secondaries in memory',
  async run({ load, peers }) {
    if (settings.withPackage) buildPackage();
    const { master, pids } = await startCluster(
      2,
      settings.withPackage ? { runtime: PACKAGE } : {},
    );
    const cluster = { port: master.port, pids };
    const ours = [1, 2, 3].map((w) => appending(`w=${w}`, cluster, { w }));
    const targets = [appending('floor', await startFloor()), ...ours, ...(await startPeers(peers))];
    const repetitions = await alternate(load, targets, settings.times);
    const baselines = { 'to node:http': versus('floor'), 'to Redis': versus('redis') };
    const points = targets.flatMap((target) => {
      const value = computeRatio(repetitions, target, versus('floor'));
      return value === null ? [] : [{ label: target.kind, value }];
    });
    return {
      tables: [loadTable(throughput.shows, repetitions, baselines)],
      series: [{ panel: 'throughput', name: 'to the floor', points }],
    };
  },
};

async function startPeers(peers: Context['peers']): Promise<Target[]> {
  return [
    ...(peers.has('redis') ? [redisAppending(await startRedis(2))] : []),
    ...(peers.has('nats') ? [await startNats()] : []),
    ...(peers.has('etcd') ? [await startEtcd()] : []),
  ];
}
