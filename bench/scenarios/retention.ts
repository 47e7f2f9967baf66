/** Retention: memory and disk usage over many appends. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDirectory } from '../measure/cleanup.ts';
import { fill, startCluster } from '../measure/cluster.ts';
import { computeSpread } from '../measure/statistics.ts';
import { readResidentBytes } from '../measure/usage.ts';
import { settings } from '../settings.ts';
import type { Scenario, Series } from './scenario.ts';

const MEBIBYTE = 2 ** 20;
const RETAIN_BYTES = 64 * MEBIBYTE;
const MILLION = 1_000_000;
/** In millions. */
const STEPS = settings.isQuick ? [0.5, 1] : [1, 2, 3, 4, 5];
const PANELS = ['memory', 'files'] as const;

export const retention: Scenario = {
  name: 'retention',
  shows: `memory and disk usage of a master that retains ${RETAIN_BYTES / MEBIBYTE} MiB, while 100-byte messages are appended in batches of 1000`,
  async run() {
    const disks = temporaryDirectory(settings.diskDirectory);
    const { master } = await startCluster(0, {
      disks,
      environment: { RETAIN_BYTES, RETAIN_MS: 0 },
    });
    const rows: [label: string, memoryMiB: number, filesMiB: number][] = [];
    let before = 0;
    for (const millions of STEPS) {
      await fill(master, (millions - before) * MILLION, 1);
      before = millions;
      const memory = readResidentBytes(master.pid);
      const files = sumFileSizes(join(disks, 'master'));
      rows.push([`${millions} million`, memory / MEBIBYTE, files / MEBIBYTE]);
    }
    const series = PANELS.map((panel, index): Series => {
      const points = rows.map(([label, ...sizes]) => ({
        label,
        value: computeSpread([sizes[index] as number]),
      }));
      return { panel, name: 'master', points };
    });
    const columns = ['appended messages', 'resident MiB', 'MiB on disk'];
    return { tables: [{ title: retention.shows, columns, rows }], series };
  },
};

/** The bytes of all files in a directory. */
function sumFileSizes(directory: string): number {
  const sizes = readdirSync(directory).map((name) => {
    return statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0;
  });
  return sizes.reduce((sum, size) => sum + size, 0);
}
