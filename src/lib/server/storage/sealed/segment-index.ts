/**
 * The index of a sealed segment: everything that a node needs to know about the segment without
 * reading it. An index is derived data. It is built from the entries while they are still in
 * memory, and rebuilt from the segment if its file is lost.
 */

import type { HashKey } from '../../../protocol/encoding/half-sip-hash.ts';
import type { KeyVisitor } from '../../core/keys/idempotency.ts';
import type { LogKeys } from '../../core/keys/log-keys.ts';
import type { Chunk } from '../../core/log/chunk.ts';
import type { Log } from '../../core/log/log.ts';
import { buildKeyParts, type KeyRange } from './key-parts.ts';
import type { PlacedRecord, SegmentLayout } from './segment-layout.ts';
import { asBytes } from './typed-bytes.ts';

export interface IndexHead {
  /** The size of the segment's file. */
  readonly size: number;
  /** The log's start when the index was built, and the newest timestamp before it. */
  readonly start: number;
  readonly trimmedTime: number;
  /** The last seq in the file. A later segment may have truncated the log before it. */
  readonly lastSeq: number;
  /** The bytes of the texts and commas in all blocks. */
  readonly textBytes: number;
  /** What the tags and the keys count towards the size of the log. */
  readonly tagBytes: number;
  readonly keyBytes: number;
  /** The newest timestamp up to `lastSeq`. */
  readonly newestTime: number;
  /** The secret with which the fingerprints were computed. */
  readonly hashKey: HashKey;
  readonly keyRanges: readonly KeyRange[];
  readonly records: readonly PlacedRecord[];
}

/** The parts of an index. A start loads `blocks`; the others are read on demand. */
export type PartName = 'blocks' | 'key-hashes' | 'key-ranges' | 'tags';
/** The parts whose rows (`hash-rows.ts`) are merged into lookup tables. */
export const HASH_PARTS = ['key-hashes', 'tags'] as const;
export type Parts = Partial<Record<PartName, Uint8Array>>;

export interface SegmentIndex {
  readonly head: IndexHead;
  /** Each part begins at a multiple of 8 bytes of its buffer. */
  readonly parts: Parts;
}

/** The columns of the part `blocks`, which has a row of doubles for each block. */
export const COLUMN = {
  firstSeq: 0,
  offset: 1,
  end: 2,
  crc: 3,
  /** The bytes of the texts and commas in the segment's earlier blocks. */
  textBefore: 4,
  /** The timestamp of the first entry; 0 for none. */
  time: 5,
  /** The newest timestamp of all earlier entries. */
  timeBefore: 6,
  /** The size of the tags in the segment's earlier blocks. */
  tagsBefore: 7,
} as const;
export const BLOCK_ROW = 8;

/**
 * An index keeps at most this many samples of the log's age. Dropping others makes entries appear
 * slightly younger.
 */
const AGE_SAMPLES_MAX = 256;

/**
 * Builds the index of the segment with this layout. Its retained entries must be the last ones of
 * `log`.
 */
export function buildIndex(
  layout: SegmentLayout,
  log: Log,
  keys: LogKeys,
  hashKey: HashKey,
): SegmentIndex {
  const rows: number[] = [];
  const firstSeqs: number[] = [];
  let textBytes = 0;
  let tagBytes = 0;
  for (const [index, block] of layout.blocks.entries()) {
    const from = Math.max(block.firstSeq, log.start);
    const to = (layout.blocks[index + 1]?.firstSeq ?? log.length + 1) - 1;
    if (from > to) continue;
    const { offset, end, crc } = block;
    rows.push(
      from,
      offset,
      end,
      crc,
      textBytes,
      log.timeAt(from),
      log.newestTimeAt(from - 1),
      tagBytes,
    );
    firstSeqs.push(from);
    textBytes += log.sliceBytes(from, to) + 1;
    tagBytes += log.tagBytesInMemory(from, to);
  }
  const steps = buildLookupParts(
    { firstSeqs, lastSeq: log.length, hashKey },
    {
      forEachKey: (from, to, visit) => keys.forEachWithin(from, to, visit),
      chunkOf: (seq) => log.chunkOf(seq),
    },
  );
  let step = steps.next();
  while (!step.done) step = steps.next();
  const { keyRanges, parts } = step.value;
  const head = {
    size: layout.size,
    start: log.start,
    trimmedTime: log.trimmedTime,
    lastSeq: log.length,
    textBytes,
    tagBytes,
    keyBytes: keys.bytes - (log.cold?.keyBytes ?? 0),
    newestTime: log.newestTime,
    hashKey,
    keyRanges,
    records: withFewerAges(layout.records, log.start),
  };
  return { head, parts: { blocks: asBytes(Float64Array.from(rows)), ...parts } };
}

/** The blocks of a segment. */
interface BlockSeqs {
  readonly firstSeqs: readonly number[];
  readonly lastSeq: number;
  readonly hashKey: HashKey;
}

/** The entries of a segment. */
interface EntrySource {
  /** Visits the keyed appends of the block `from..to`. */
  forEachKey(from: number, to: number, visit: KeyVisitor): void;
  chunkOf(seq: number): Chunk;
}

/** Builds the parts that locate keys and tags. Yields after the work for each block. */
export function* buildLookupParts(
  { firstSeqs, lastSeq, hashKey }: BlockSeqs,
  source: EntrySource,
): Generator<undefined, { keyRanges: readonly KeyRange[]; parts: Parts }> {
  const findLastSeq = (block: number) => (firstSeqs[block + 1] ?? lastSeq + 1) - 1;
  const { ranges, rangeRows, hashRows } = yield* buildKeyParts(
    firstSeqs.length,
    (block, visit) => source.forEachKey(firstSeqs[block] as number, findLastSeq(block), visit),
    hashKey,
  );
  const tagRows: number[] = [];
  for (const [block, from] of firstSeqs.entries()) {
    const hashes = collectTagHashes(source, from, findLastSeq(block), hashKey);
    for (const hash of hashes) tagRows.push(hash, block);
    yield;
  }
  const parts = {
    'key-hashes': asBytes(hashRows),
    'key-ranges': asBytes(rangeRows),
    tags: asBytes(new Uint32Array(tagRows)),
  };
  return { keyRanges: ranges, parts };
}

function collectTagHashes(source: EntrySource, from: number, to: number, hashKey: HashKey) {
  const hashes = new Set<number>();
  for (let seq = from; seq <= to;) {
    const { tags, firstSeq, count } = source.chunkOf(seq);
    const end = Math.min(count, to + 1 - firstSeq);
    // As a signed integer, the hash needs no allocation in V8.
    tags?.forEachHash(seq - firstSeq, end, hashKey, (hash) => hashes.add(hash | 0));
    seq = firstSeq + end;
  }
  return hashes;
}

/**
 * Keeps the last sample, which has the log's total open time, and an even selection of the others.
 */
function withFewerAges(records: readonly PlacedRecord[], start: number): PlacedRecord[] {
  const ages = records.filter(([, record]) => 'openMs' in record);
  const needed = ages.filter(([nextSeq], i) => nextSeq > start || i === ages.length - 1);
  const step = Math.ceil(needed.length / AGE_SAMPLES_MAX);
  const kept = new Set(needed.filter((_, i) => (needed.length - 1 - i) % step === 0));
  return records.filter((placed) => !('openMs' in placed[1]) || kept.has(placed));
}
