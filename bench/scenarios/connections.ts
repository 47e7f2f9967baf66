/** Latency and throughput from 1 to 1024 connections. */
import { startCluster } from '../measure/cluster.ts';
import { loadTable, variantOf } from '../measure/load-table.ts';
import { computeSpread } from '../measure/statistics.ts';
import { alternate, appending } from '../measure/targets.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';
import { seriesByKind } from './series.ts';

const COUNTS = [1, 64, 1024];

export const connections: Scenario = {
  name: 'connections',
  shows: '100-byte appends from 1 to 1024 connections',
  async run({ load }) {
    const { master, pids } = await startCluster(2);
    const cluster = { port: master.port, pids };
    const targets = COUNTS.map((count) => {
      const variant = count === 1 ? 'one connection' : `${count} connections`;
      return appending('w=3', cluster, { w: 3, connections: count, variant });
    });
    const repetitions = await alternate(load, targets, settings.times);
    const baselines = { ratio: variantOf('64 connections') };
    return {
      tables: [loadTable(connections.shows, repetitions, baselines)],
      series: seriesByKind('connections', targets, (target) =>
        computeSpread((repetitions.get(target) ?? []).map(({ p50 }) => p50)),
      ),
    };
  },
};
