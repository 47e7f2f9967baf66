/** Sealed segments with a small block cache and an exact tag index, which count the work of their readers. */

import { splitTags, type TagFilter } from '../../../src/lib/protocol/tags/tags.ts';
import { DamagedError, type TagSpan } from '../../../src/lib/server/core/log/cold-log.ts';
import { SimColdLog } from '../../simulator/world/sim-cold-log.ts';

export class CachingColdLog extends SimColdLog {
  /** The blocks that were loaded synchronously and in the background, and the steps of searches. */
  readonly work = { syncLoads: 0, prefetches: 0, steps: 0 };
  /** Whether every read from the disk fails with a transient error. */
  isOutOfFiles = false;
  readonly #cacheBlocks: number;
  /** The last seq of each cached block, least recently used first. */
  #cached: number[] = [];

  constructor(segmentEntries: number, blockEntries: number, cacheBlocks: number) {
    super(segmentEntries, blockEntries);
    this.#cacheBlocks = cacheBlocks;
  }

  clearCache(): void {
    this.#cached = [];
  }

  override describeBlock(seq: number) {
    const block = super.describeBlock(seq);
    return { ...block, isCached: this.#cached.includes(block.to) };
  }

  override loadBlock(seq: number) {
    const { to, isCached } = this.describeBlock(seq);
    if (!isCached && this.isOutOfFiles) throw new DamagedError(seq, to, 'EMFILE');
    if (this.#cache(seq)) this.work.syncLoads += 1;
    return super.loadBlock(seq);
  }

  override prefetch(from: number): void {
    if (!this.isOutOfFiles && this.#cache(from)) this.work.prefetches += 1;
  }

  override findTagSpan(seq: number, filter?: TagFilter): TagSpan {
    this.work.steps += 1;
    const { firstSeq, count, tags } = super.loadBlock(seq).chunk;
    const all = new Set(
      Array.from({ length: count }, (_, i) => splitTags(tags?.at(i) ?? '')).flat(),
    );
    const mayMatch = (filter as TagFilter).isSatisfiedBy((tag) => all.has(tag));
    return { from: firstSeq, to: firstSeq + count - 1, mayMatch };
  }

  /** Returns whether the block had to be loaded. */
  #cache(seq: number): boolean {
    const { to, isCached } = this.describeBlock(seq);
    this.#cached = [...this.#cached.filter((last) => last !== to), to].slice(-this.#cacheBlocks);
    return !isCached;
  }
}
