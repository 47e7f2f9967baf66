/**
 * Caches the tags of the blocks in which acks have searched for the next message of an order key. Keys that take turns
 * search the same blocks at different times, and those may be more than the block cache holds. Their tags are far smaller.
 *
 * All consumers of a master share one cache. A master never replaces entries, so the cache does not become stale.
 */

import type { TagFilter } from '../../../protocol/tags/tags.ts';
import type { Log } from '../../core/log/log.ts';
import type { ChunkTags } from '../../core/tags/chunk-tags.ts';
import type { TagSearch } from '../../core/tags/tag-search.ts';

const CACHE_BYTES = 4 * 1024 * 1024;
/** The memory of a cached block without its tags, roughly. */
const BLOCK_OVERHEAD_BYTES = 1024;
/** Each entry has two offsets, even without tags. */
const ENTRY_BYTES = 8;
/** As in `TagSearch`. */
const COMPARISON_VISITS = 4;

interface CachedBlock {
  readonly firstSeq: number;
  readonly tags: ChunkTags;
  readonly bytes: number;
}

export class BlockTags {
  readonly #log: Log;
  /** By the last seq of each block, oldest first. */
  readonly #blocks = new Map<number, CachedBlock>();
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(log: Log, bytesMax = CACHE_BYTES) {
    this.#log = log;
    this.#bytesMax = bytesMax;
  }

  /** Call after a search step has loaded and indexed the block of `seq`. */
  add(seq: number): void {
    if (seq > this.#log.coldLength) return;
    const { firstSeq, count, tags } = this.#log.chunkOf(seq);
    const lastSeq = firstSeq + count - 1;
    if (tags === null || this.#blocks.has(lastSeq)) return;
    const bytes = BLOCK_OVERHEAD_BYTES + tags.sizeBefore(count) + ENTRY_BYTES * count;
    this.#blocks.set(lastSeq, { firstSeq, tags, bytes });
    this.#bytes += bytes;
    for (const [oldest, block] of this.#blocks) {
      if (this.#bytes <= this.#bytesMax) break;
      this.#blocks.delete(oldest);
      this.#bytes -= block.bytes;
    }
  }

  /**
   * Does the next step of a search, in the block that ends at `lastSeq`. Returns undefined if its tags are not cached.
   * @param filter a `KeyFilter`, whose alternatives all begin with the same tag
   */
  step(search: TagSearch, filter: TagFilter, lastSeq: number, limit: number): number[] | undefined {
    const block = this.#blocks.get(lastSeq);
    // A repair may have changed where the block begins.
    if (block === undefined || block.firstSeq > search.from) return undefined;
    const { firstSeq, tags } = block;
    const to = Math.min(search.to, lastSeq);
    const [hash] = filter.leadingHashes(this.#log.hashKey);
    const candidates = tags.messagesWith(hash as number, search.from - firstSeq, to - firstSeq);
    const compared = candidates.slice(0, limit);
    const uncompared = candidates[limit];
    search.from = uncompared === undefined ? to + 1 : firstSeq + uncompared;
    search.visits += candidates.length + COMPARISON_VISITS * compared.length;
    return compared
      .filter((index) => filter.matches(tags.at(index)))
      .map((index) => firstSeq + index);
  }
}
