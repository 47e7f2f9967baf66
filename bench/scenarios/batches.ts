/** Appends of many messages in one request. */
import { startCluster } from '../measure/cluster.ts';
import { computeThroughput, loadTable, versus } from '../measure/load-table.ts';
import { alternate, appending } from '../measure/targets.ts';
import { redisAppending, startRedis } from '../peers/redis.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';
import { seriesByKind } from './series.ts';

/**
 * The largest batches use fewer connections. Otherwise a slice would see at most one wave of
 * responses.
 */
const SIZES = [
  { messages: 10, connections: 64 },
  { messages: 100, connections: 64 },
  { messages: 1000, connections: 16 },
];

export const batches: Scenario = {
  name: 'batches',
  shows: 'batches of 100-byte messages: 10 and 100 from 64 connections, 1000 from 16',
  async run({ load, peers }) {
    const { master, pids } = await startCluster(2);
    const cluster = { port: master.port, pids };
    const redis = peers.has('redis') ? await startRedis(2) : null;
    const targets = SIZES.flatMap((size) => {
      const options = { ...size, variant: `batches of ${size.messages}` };
      return [
        appending('w=3', cluster, { ...options, w: 3 }),
        ...(redis === null ? [] : [redisAppending(redis, options)]),
      ];
    });
    const measureMs = Math.max(settings.times.measureMs, 300);
    const repetitions = await alternate(load, targets, { ...settings.times, measureMs });
    const baselines = { 'to Redis': versus('redis') };
    return {
      tables: [loadTable(batches.shows, repetitions, baselines)],
      series: seriesByKind('batches', targets, (target) => computeThroughput(repetitions, target)),
    };
  },
};
