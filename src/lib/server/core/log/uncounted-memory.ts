/**
 * Estimates the memory that a log without a disk uses beyond its counted size. No fixed factor would
 * do: it is near 1 for most logs, but 2 for messages of 1 MiB, and 3 for infrequent empty ones.
 */
import type { Replica } from './replica.ts';

/** The indexes of keys and tags grow ahead of their entries, by up to this share. */
const INDEX_SPARE_SHARE = 1 / 5;

/** Takes time in proportion to the number of chunks. */
export function estimateUncountedBytes({ log, keys }: Pick<Replica, 'log' | 'keys'>): number {
  let total = Math.ceil(INDEX_SPARE_SHARE * (keys.bytes + log.tagBytes));
  for (let seq = log.start; seq <= log.length;) {
    const { firstSeq, count, bytes, ends, times } = log.chunkOf(seq);
    seq = firstSeq + count;
    total += times.bytes;
    // The last chunk is still being filled. With huge pages, the unused end of the others is resident.
    if (seq <= log.length) total += bytes.length - (ends[count - 1] as number);
  }
  return total;
}
