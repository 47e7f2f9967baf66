/** Finds the blocks of sealed segments that may match a filter, by the lookup tables. */

import type { HashKey } from '../../../protocol/encoding/half-sip-hash.ts';
import type { TagFilter } from '../../../protocol/tags/tags.ts';
import { firstWhere } from '../../core/binary-search.ts';
import { type TagSpan, unlessDamaged } from '../../core/log/cold-log.ts';
import { placesMatching } from '../../core/tags/index-match.ts';
import { BLOCK_MAX, TAG_SHARD } from './hash-rows.ts';
import type { BlockWindow, LookupTable } from './lookup-table.ts';
import type { LookupTables, Membership } from './lookup-tables.ts';
import type { SealedSegment } from './sealed-segment.ts';
import { COLUMN } from './segment-index.ts';

export class TagLocator {
  readonly #lookups: LookupTables;
  readonly #hashKey: HashKey;
  /** For each running search, the window that it is in, and the id of that window's table. */
  readonly #current = new WeakMap<TagFilter, readonly [table: symbol, window: BlockWindow]>();

  constructor(lookups: LookupTables, hashKey: HashKey) {
    this.#lookups = lookups;
    this.#hashKey = hashKey;
  }

  /**
   * The block at `seq` if it may match; otherwise a run of blocks around it that cannot, which may
   * span many segments. Reads at most one page per tag. Without that page, the block may match.
   */
  findSpan(segment: SealedSegment, seq: number, filter: TagFilter): TagSpan {
    const block = segment.findBlock(seq);
    const gap = this.#lookups.uncovered.has(segment) ? null : this.#findGap(segment, block, filter);
    const from = segment.at(block, COLUMN.firstSeq);
    return gap ?? { from, to: segment.lastSeqOf(block), mayMatch: true };
  }

  /** The entries around a block that cannot match; null if the block may match. */
  #findGap(segment: SealedSegment, inSegment: number, filter: TagFilter): TagSpan | null {
    const { first, last } = this.#lookups.findStretch(segment);
    const membership = this.#lookups.findMembership(segment);
    if (!membership?.table.hasTags)
      return { from: first.firstSeq, to: last.lastSeq, mayMatch: false };
    const { table } = membership;
    const block = this.#findFirstBlock(segment) + inSegment;
    const window = this.#findWindow(table, block, filter);
    if (window === null) return null;
    const { blocks } = window;
    const next = firstWhere(0, blocks.length, (i) => (blocks[i] as number) >= block);
    if (blocks[next] === block) return null;
    const stretchFrom = this.#findFirstBlock(first);
    const stretchTo = this.#findFirstBlock(last) + last.blocks - 1;
    const low = Math.max(stretchFrom, window.from, (blocks[next - 1] ?? -1) + 1);
    const high = Math.min(stretchTo, window.to, (blocks[next] ?? BLOCK_MAX + 1) - 1);
    // If an end is in a truncated block, the span ends with this segment instead.
    const [lowSegment, lowBlock] = table.locate(low) ?? [segment, 0];
    const [highSegment, highBlock] = table.locate(high) ?? [segment, segment.blocks - 1];
    const from = lowSegment.at(lowBlock, COLUMN.firstSeq);
    return { from, to: highSegment.lastSeqOf(highBlock), mayMatch: false };
  }

  /** The number of a segment's first block in its table. */
  #findFirstBlock(segment: SealedSegment): number {
    const { table, index } = this.#lookups.findMembership(segment) as Membership;
    return table.firstBlocks[index] as number;
  }

  /** The blocks around `block` that may match; null if a page cannot be read. */
  #findWindow(table: LookupTable, block: number, filter: TagFilter): BlockWindow | null {
    const [id, known] = this.#current.get(filter) ?? [];
    if (id === table.id && known && known.from <= block && block <= known.to) return known;
    const window = unlessDamaged(
      () => this.#readWindow(table, block, filter),
      () => null,
    );
    if (window !== null) this.#current.set(filter, [table.id, window]);
    return window;
  }

  #readWindow(table: LookupTable, block: number, filter: TagFilter): BlockWindow {
    let from = 0;
    let to = BLOCK_MAX;
    const blocks = placesMatching(filter.hashes(this.#hashKey), (hash) => {
      const window = this.#lookups.findWindow(table, hash, TAG_SHARD, block);
      from = Math.max(from, window.from);
      to = Math.min(to, window.to);
      return window.blocks;
    });
    return { from, to, blocks };
  }
}
