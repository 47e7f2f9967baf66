/**
 * A lookup table: the sorted hash rows of several segments, its *members*, whose blocks it numbers
 * consecutively. The rows never change. When a member is trimmed, truncated away or replaced, its
 * rows are ignored, and the next merge drops them.
 */
import { crc32 } from 'node:zlib';
import { firstWhere } from '../../core/binary-search.ts';
import { indexFile, type SegmentName } from '../directory.ts';
import { BLOCK_MAX, HASH_ROW, HASH_ROW_BYTES, listBlocks } from './hash-rows.ts';
import type { PartExtent, PartExtents } from './index-file.ts';
import type { SealedSegment } from './sealed-segment.ts';
import { BLOCK_ROW, HASH_PARTS, type Parts } from './segment-index.ts';

export type Place = readonly [segment: SealedSegment, block: number];

export interface Member {
  /** The name of the index, and the checksums of its hash parts. Equal ids mean equal rows. */
  readonly id: string;
  readonly blocks: number;
  /** The number of rows for keys and for tags. */
  readonly keys: number;
  readonly tags: number;
}

/** All blocks from `from` to `to` that have a hash, ascending. Others may be listed too. */
export interface BlockWindow {
  readonly from: number;
  readonly to: number;
  readonly blocks: readonly number[];
}

/** Sorted rows, in memory or in a file. The methods throw if a read fails. */
export interface SortedRows {
  /** A window that includes `block`. Reads at most one page. */
  findWindow(hash: number, shard: number, block: number): BlockWindow;
  /** All rows in pieces of about `STEP_ROWS`. A piece is valid until the next one is requested. */
  readPieces(): Iterable<Uint32Array>;
}

/** The number of rows that one step of a merge takes from each table. */
export const STEP_ROWS = 32 * 1024;

export class MemoryRows implements SortedRows {
  readonly #rows: Uint32Array;

  constructor(rows: Uint32Array) {
    this.#rows = rows;
  }

  findWindow(hash: number, shard: number): BlockWindow {
    return { from: 0, to: BLOCK_MAX, blocks: listBlocks(this.#rows, hash, shard) };
  }

  *readPieces(): Generator<Uint32Array> {
    for (let at = 0; at < this.#rows.length; at += STEP_ROWS * HASH_ROW)
      yield this.#rows.subarray(at, at + STEP_ROWS * HASH_ROW);
  }
}

/** Describes a segment by its index, whose parts are either in a file or in memory. */
export function describeMember(
  name: SegmentName,
  blockTable: Uint8Array,
  extents: PartExtents,
  parts: Parts = {},
): Member {
  const [keys, tags] = HASH_PARTS.map((part) => {
    const bytes = parts[part] ?? new Uint8Array();
    return extents[part] ?? { length: bytes.length, crc: crc32(bytes) };
  }) as [PartExtent, PartExtent];
  const blocks = blockTable.length / (BLOCK_ROW * Float64Array.BYTES_PER_ELEMENT);
  return {
    id: [indexFile(name), blocks, keys.length, keys.crc, tags.length, tags.crc].join(' '),
    blocks,
    keys: keys.length / HASH_ROW_BYTES,
    tags: tags.length / HASH_ROW_BYTES,
  };
}

export function countRows(members: readonly Member[]): number {
  return members.reduce((rows, { keys, tags }) => rows + keys + tags, 0);
}

export class LookupTable {
  /** Identifies the table without keeping its rows in memory. */
  readonly id = Symbol();
  /** In the order of the log. */
  readonly members: readonly Member[];
  readonly rows: SortedRows;
  readonly hasKeys: boolean;
  readonly hasTags: boolean;
  /** The number of each member's first block. */
  readonly firstBlocks: readonly number[];
  /** The segment of each member; null if its rows are ignored. */
  readonly segments: (SealedSegment | null)[];
  /** How many of the members have a segment. */
  liveCount = 0;
  /** Whether a read has failed, so that the table is being replaced. */
  isDamaged = false;

  constructor(members: readonly Member[], rows: SortedRows) {
    this.members = members;
    this.rows = rows;
    this.hasKeys = members.some(({ keys }) => keys > 0);
    this.hasTags = members.some(({ tags }) => tags > 0);
    this.firstBlocks = numberBlocks(members);
    this.segments = members.map(() => null);
  }

  /** The members that have a segment. */
  listLiveMembers(): Member[] {
    return this.members.filter((_, index) => this.segments[index] !== null);
  }

  /** The segment of a block, and the block's number in it; null if it has been removed. */
  locate(block: number): Place | null {
    const { firstBlocks } = this;
    const index = firstWhere(0, firstBlocks.length, (i) => (firstBlocks[i] as number) > block) - 1;
    const segment = this.segments[index];
    const inSegment = block - (firstBlocks[index] as number);
    return segment && inSegment < segment.blocks ? [segment, inSegment] : null;
  }
}

/** The number of the first block of each of these members of a table. */
export function numberBlocks(members: readonly Member[]): number[] {
  let next = 0;
  return members.map(({ blocks }) => {
    next += blocks;
    return next - blocks;
  });
}
