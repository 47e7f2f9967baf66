/** The disk space that the `large-log` scenario needs, and the positions of its random reads. */
import { statfsSync } from 'node:fs';
import { getBlockBytes } from '../../src/lib/server/storage/disk-space.ts';

/** An upper bound for a 100-byte message with its key, in the files of either system. */
const STORED_BYTES = 250;
const GIBIBYTE = 2 ** 30;

/** Throws unless the disk of `directory` has room for this many messages. */
export function requireDiskSpace(directory: string, messages: number): void {
  const stats = statfsSync(directory);
  const freeGiB = (stats.bavail * getBlockBytes(stats)) / GIBIBYTE;
  const neededGiB = (messages * STORED_BYTES) / GIBIBYTE;
  if (freeGiB >= neededGiB) return;
  throw new Error(
    `not enough disk space: ${directory} has ${freeGiB.toFixed(1)} GiB free, and the scenario ` +
      `needs ${neededGiB.toFixed(1)} GiB; set BENCH_DIR to a directory on a larger disk`,
  );
}

const READS = 100;
/** Coprime to `READS`, so that every part is visited once. */
const STRIDE = 37;

/** One seq from each hundredth of the log, in scattered order. */
export function scatteredSeqs(length: number): number[] {
  return Array.from({ length: READS }, (_, i) => {
    const part = (i * STRIDE) % READS;
    return 1 + Math.floor(((part + 0.5) * length) / READS);
  });
}
