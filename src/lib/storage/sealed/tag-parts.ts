/**
 * The two parts of a segment's index that locate tags:
 *
 * - `tags` has a row for each tag of each block: the tag's hash and the block. The rows are grouped
 *   into buckets by hash, and a lookup reads one bucket.
 * - `tag-filter` has the end and the checksum of each bucket, followed by a Bloom filter. For most
 *   absent tags, the filter shows that no bucket needs to be read.
 *
 * Neither part is read at a start. `tag-filter` is kept in a cache of fixed size; buckets are not
 * cached.
 */
import { crc32 } from 'node:zlib';
import type { Log } from '../../core/log/log.ts';
import { asBytes, asWords } from './typed-bytes.ts';

const BUCKETS = 256;
const ROW_BYTES = 8;
/** With three bits per tag in one word, about 3 % of absent tags pass. */
const TAGS_PER_WORD = 3;

const bucketIndex = (hash: number) => hash >>> 24;

/** The word of the Bloom filter for a hash, as an index of the part. */
function bloomWordIndex(hash: number, partWords: number): number {
  return 2 * BUCKETS + (hash % (partWords - 2 * BUCKETS));
}

function bloomBits(hash: number): number {
  const mixed = Math.imul(hash, 0x9e3779b1);
  return (1 << (mixed >>> 27)) | (1 << (mixed >>> 22)) | (1 << (mixed >>> 17));
}

/**
 * @param firstSeqs the first seq of each block of the segment, whose entries are the last ones of
 *   `log`
 */
export function buildTagParts(log: Log, firstSeqs: readonly number[]) {
  const buckets = Array.from({ length: BUCKETS }, (): number[] => []);
  const seen = new Set<number>();
  let block = 0;
  for (let seq = firstSeqs[0] ?? log.length + 1; seq <= log.length; ) {
    const { tags, firstSeq, count } = log.chunkOf(seq);
    tags?.forEachHash(seq - firstSeq, count, log.hashKey, (hash, index) => {
      while (firstSeq + index >= (firstSeqs[block + 1] ?? Number.POSITIVE_INFINITY)) {
        block += 1;
        seen.clear();
      }
      // As a signed integer, the hash needs no allocation in V8.
      if (seen.size < seen.add(hash | 0).size) buckets[bucketIndex(hash)]?.push(hash | 0, block);
    });
    seq = firstSeq + count;
  }
  const rowCount = buckets.reduce((sum, { length }) => sum + length / 2, 0);
  if (rowCount === 0) return {};
  const rows = new Uint32Array(2 * rowCount);
  const filter = new Uint32Array(2 * BUCKETS + Math.ceil(rowCount / TAGS_PER_WORD));
  let end = 0;
  for (const [bucket, words] of buckets.entries()) {
    rows.set(words, end);
    filter[2 * bucket + 1] = crc32(asBytes(rows.subarray(end, end + words.length)));
    end += words.length;
    filter[2 * bucket] = end / 2;
  }
  for (let at = 0; at < rows.length; at += 2) {
    const hash = rows[at] as number;
    const word = bloomWordIndex(hash, filter.length);
    filter[word] = (filter[word] as number) | bloomBits(hash);
  }
  return { tags: asBytes(rows), 'tag-filter': asBytes(filter) };
}

/** Where the rows for a hash are within the part `tags`; null if the segment has no such tag. */
export function findBucketExtent(filterPart: Uint8Array, hash: number) {
  const filter = asWords(filterPart);
  const bits = bloomBits(hash);
  if (((filter[bloomWordIndex(hash, filter.length)] as number) & bits) !== bits) return null;
  const at = 2 * bucketIndex(hash);
  const [start, end] = [filter[at - 2] ?? 0, filter[at] as number];
  const crc = filter[at + 1] as number;
  return { offset: start * ROW_BYTES, length: (end - start) * ROW_BYTES, crc };
}

/** The blocks that a bucket lists for a hash, ascending. */
export function findBlocks(bucket: Uint8Array, hash: number): number[] {
  const rows = asWords(bucket);
  const blocks: number[] = [];
  for (let at = 0; at < rows.length; at += 2) {
    if (rows[at] === hash) blocks.push(rows[at + 1] as number);
  }
  return blocks;
}
