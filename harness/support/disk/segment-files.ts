/** Finds the sealed segments in a node's data directory, and damages them or their indexes. */
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { Environment } from '../../../src/lib/launcher/topology.ts';
import { waitFor } from '../wait.ts';

/** The module that gives a node segments of `SMALL_SEGMENT_BYTES`. */
export const SMALL_DISK_URL = new URL('small-disk.mjs', import.meta.url).href;
export const SMALL_SEGMENT_BYTES = 256 * 1024;
export const SMALL_SEGMENTS: Environment = { NODE_OPTIONS: `--import=${SMALL_DISK_URL}` };

export interface SealedSegment {
  readonly name: string;
  readonly path: string;
  /** The path of its index, which may not exist. */
  readonly indexPath: string;
  /** Its first and last seq in the log. `to` is below `from` if it has no such entry. */
  readonly from: number;
  readonly to: number;
}

/**
 * The segments before the last synced one, in order. With `FSYNC=never` no file name shows a sync,
 * and all segments but the last are sealed.
 */
export function sealedSegments(directory: string): SealedSegment[] {
  const files = fs
    .readdirSync(directory)
    .sort()
    .flatMap((name) => {
      const [, stem, from, unsynced] =
        /^log-(\d+-from-(\d+))\.ndjson(\.unsynced)?$/.exec(name) ?? [];
      return stem === undefined ? [] : [{ name, stem, from: Number(from), isSynced: !unsynced }];
    });
  const lastSynced = files.findLastIndex(({ isSynced }) => isSynced);
  return files.slice(0, lastSynced).map(({ name, stem, from }, at) => ({
    name,
    path: join(directory, name),
    indexPath: join(directory, `index-${stem}.bin`),
    from,
    // A later segment truncates the entries from its own first seq onward.
    to: Math.min(...files.slice(at + 1).map((later) => later.from)) - 1,
  }));
}

export function hasIndex({ indexPath }: SealedSegment): boolean {
  return fs.existsSync(indexPath);
}

/** Waits until the directory has at least `count` sealed segments, all with an index. */
export function indexedSegments(directory: string, count = 1): Promise<SealedSegment[]> {
  return waitFor(`${count} indexed segments in ${directory}`, () => {
    const segments = sealedSegments(directory);
    return segments.length >= count && segments.every(hasIndex) && segments;
  });
}

/**
 * Flips one bit in the message of an entry, in place. A message that begins with a letter stays
 * valid JSON, so that only a checksum reveals the damage.
 */
export function damageEntry({ path }: SealedSegment, seq: number): void {
  const bytes = fs.readFileSync(path);
  const line = bytes.indexOf(`\n{"seq":${seq},`);
  if (line < 0) throw new RangeError(`${path} does not contain seq ${seq}`);
  const field = '"message":"';
  const at = bytes.indexOf(field, line) + field.length;
  const fd = fs.openSync(path, 'r+');
  fs.writeSync(fd, Uint8Array.of((bytes[at] as number) ^ 0x20), 0, 1, at);
  fs.closeSync(fd);
}

/** Truncates a segment's index to this fraction of its size. */
export function tearIndex({ indexPath }: SealedSegment, fraction: number): void {
  fs.truncateSync(indexPath, Math.floor(fs.statSync(indexPath).size * fraction));
}
