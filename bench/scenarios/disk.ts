/**
 * The cost of durability: memory against disk with and without fsync, and the latency of one fsync.
 */
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { Latencies } from '../load/latencies.ts';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { startCluster } from '../measure/cluster.ts';
import { loadTable, variantOf } from '../measure/load-table.ts';
import { alternate, appending, type Target } from '../measure/targets.ts';
import { listFigures, type Table } from '../report/table.ts';
import { settings } from '../settings.ts';
import type { Scenario } from './scenario.ts';

const SYNCS = 200;
const WRITE_BYTES = 4096;

export const disk: Scenario = {
  name: 'disk',
  shows: '100-byte appends, w=3, 64 connections: all nodes in memory or on disk',
  async run({ load }) {
    const directory = temporaryDirectory(settings.diskDirectory);
    const fsync = await measureFsync(directory);
    const targets: Target[] = [];
    for (const variant of ['memory', 'FSYNC=never', 'FSYNC=always']) {
      const environment = { FSYNC: variant.slice('FSYNC='.length) };
      const options = variant === 'memory' ? {} : { disks: join(directory, variant), environment };
      const { master, pids } = await startCluster(2, options);
      targets.push(appending('w=3', { port: master.port, pids }, { w: 3, variant }));
    }
    const repetitions = await alternate(load, targets, settings.times);
    const baselines = { ratio: variantOf('memory') };
    return { tables: [loadTable(disk.shows, repetitions, baselines), fsync] };
  },
};

/** How long this disk takes for a small durable write. */
async function measureFsync(directory: string): Promise<Table> {
  const file = await open(join(directory, 'fsync'), 'w');
  const bytes = Buffer.alloc(WRITE_BYTES, 'x');
  const latencies = new Latencies();
  for (let i = 0; i < SYNCS; i += 1) {
    const start = performance.now();
    await file.write(bytes);
    await file.datasync();
    latencies.add(performance.now() - start);
  }
  await file.close();
  const label = `a write of ${WRITE_BYTES} bytes and its fdatasync, median ms`;
  return listFigures('the same disk without other load', { [label]: latencies.percentiles().p50 });
}
