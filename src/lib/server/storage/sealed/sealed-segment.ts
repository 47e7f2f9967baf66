/** What a node keeps in memory of a sealed segment: its table of blocks, and which are damaged. */
import { firstWhere } from '../../core/binary-search.ts';
import type { Segment } from '../segments.ts';
import type { BlockStart } from './decode-block.ts';
import type { PartExtents } from './index-file.ts';
import { BLOCK_ROW, COLUMN, type IndexHead, type SegmentIndex } from './segment-index.ts';

export class SealedSegment {
  /** Shared with `Segments`, which renames and removes the file. */
  readonly name: Segment;
  readonly head: IndexHead;
  /** The id of its first block. Ids are unique within a process. */
  readonly firstBlockId: number;
  /** The part `blocks` of its index, which also has the trimmed and the truncated blocks. */
  readonly blockTable: Uint8Array;
  readonly #rows: Float64Array;
  /** The index while it is only in memory; null once its file is written. */
  index: SegmentIndex | null;
  /** Where the parts are in the index file, once that is written. */
  extents: PartExtents = {};
  /** This field and the next four shrink when the log is truncated within the segment. */
  blocks: number;
  lastSeq: number;
  textBytes: number;
  tagBytes: number;
  newestTime: number;
  /** Whether the last three are those of the whole last block, which a truncation could not read. */
  isEstimated = false;
  readonly damagedBlocks = new Set<number>();
  isIndexDamaged = false;
  /** Whether it was damaged before it could be indexed, so that its keys are unknown. */
  isUnindexed = false;

  constructor(name: Segment, index: SegmentIndex, firstBlockId: number) {
    this.blockTable = index.parts.blocks as Uint8Array;
    const { buffer, byteOffset, length } = this.blockTable;
    this.name = name;
    this.head = index.head;
    this.index = index;
    this.firstBlockId = firstBlockId;
    this.#rows = new Float64Array(buffer, byteOffset, length / Float64Array.BYTES_PER_ELEMENT);
    this.blocks = this.#rows.length / BLOCK_ROW;
    this.lastSeq = index.head.lastSeq;
    this.textBytes = index.head.textBytes;
    this.tagBytes = index.head.tagBytes;
    this.newestTime = index.head.newestTime;
  }

  /** The first indexed seq. The file's earlier entries were already trimmed. */
  get firstSeq(): number {
    return this.blocks === 0 ? this.lastSeq + 1 : this.at(0, COLUMN.firstSeq);
  }

  get needsRepair(): boolean {
    return this.damagedBlocks.size > 0 || this.isIndexDamaged;
  }

  /** A value of the block table. */
  at(block: number, column: number): number {
    return this.#rows[block * BLOCK_ROW + column] as number;
  }

  lastSeqOf(block: number): number {
    return block + 1 < this.blocks ? this.at(block + 1, COLUMN.firstSeq) - 1 : this.lastSeq;
  }

  /** The bytes of the segment's texts and commas up to the end of a block. */
  textAfter(block: number): number {
    return block + 1 < this.blocks ? this.at(block + 1, COLUMN.textBefore) : this.textBytes;
  }

  /** The size of the segment's tags up to the end of a block. */
  tagsAfter(block: number): number {
    return block + 1 < this.blocks ? this.at(block + 1, COLUMN.tagsBefore) : this.tagBytes;
  }

  /** The newest timestamp up to the end of a block. */
  timeAfter(block: number): number {
    return block + 1 < this.blocks ? this.at(block + 1, COLUMN.timeBefore) : this.newestTime;
  }

  startOf(block: number): BlockStart {
    return {
      firstSeq: this.at(block, COLUMN.firstSeq),
      lastSeq: this.lastSeqOf(block),
      time: this.at(block, COLUMN.time),
      timeBefore: this.at(block, COLUMN.timeBefore),
    };
  }

  /** The block that has `seq`; the first block for an earlier seq. */
  findBlock(seq: number): number {
    return firstWhere(0, this.blocks, (block) => this.lastSeqOf(block) >= seq);
  }
}
