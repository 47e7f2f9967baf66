/** The appends of `throughput`, with the nodes and the baseline server on Bun. */
import { startCluster } from '../measure/cluster.ts';
import { loadTable, versus } from '../measure/load-table.ts';
import { type Environment, MeasuredProcess } from '../measure/processes.ts';
import { alternate, appending } from '../measure/targets.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

export const bun: Scenario = {
  name: 'bun',
  shows: 'appends of 100 bytes from 64 connections, three nodes in memory on Bun; needs PEERS=1',
  async run({ load, peers }) {
    if (!peers.has('bun')) return { tables: [] };
    const spawn = (entry: string, env: Environment) =>
      new MeasuredProcess(settings.bun, [`src/${entry}.ts`], env);
    const { master, pids } = await startCluster(2, { runtime: { spawn } });
    const floor = await new MeasuredProcess(settings.bun, ['bench/targets/floor.ts']).listening();
    const targets = [
      appending('floor', { port: floor.port, pids: { floor: floor.pid } }),
      ...[1, 3].map((w) => appending(`w=${w}`, { port: master.port, pids }, { w })),
    ];
    const repetitions = await alternate(load, targets, settings.times);
    return { tables: [loadTable(bun.shows, repetitions, { 'to node:http': versus('floor') })] };
  },
};
