/** Messages from 100 bytes to a mebibyte. */
import { startCluster } from '../measure/cluster.ts';
import { loadTable, variantOf } from '../measure/load-table.ts';
import { alternate, appending } from '../measure/targets.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

/** Large messages use fewer connections, so that the time in socket buffers is not measured. */
const SIZES = [
  { variant: '100 B', bytes: 100, connections: 64 },
  { variant: '10 KiB', bytes: 10 * 1024, connections: 64 },
  { variant: '1 MiB, 8 connections', bytes: 1024 * 1024, connections: 8 },
];

export const sizes: Scenario = {
  name: 'sizes',
  shows: 'appends of 100 B and 10 KiB from 64 connections, of 1 MiB from 8',
  async run({ load }) {
    const { master, pids } = await startCluster(2);
    const cluster = { port: master.port, pids };
    const targets = SIZES.map((size) => appending('w=3', cluster, { ...size, w: 3 }));
    // Every node retains all messages, so more repetitions with large messages would exhaust the memory.
    const repetitions = await alternate(load, targets, { ...settings.times, repetitions: 3 });
    return { tables: [loadTable(sizes.shows, repetitions, { ratio: variantOf('100 B') })] };
  },
};
