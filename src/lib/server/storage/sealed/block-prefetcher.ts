/** Loads consecutive blocks into the cache without blocking, for `ColdLog.prefetch`. */
import type { BlockReader } from './block-reader.ts';
import type { SealedSegment } from './sealed-segment.ts';
import { COLUMN } from './segment-index.ts';

/** Returns the segment and the block of a seq; null if it is not a retained, sealed entry. */
type Locate = (seq: number) => readonly [segment: SealedSegment, block: number] | null;

export class BlockPrefetcher {
  readonly #reader: BlockReader;
  readonly #locate: Locate;
  /** Prefetches run one at a time, which bounds their memory and leaves threads for syncs. */
  #prefetches = Promise.resolve();

  constructor(reader: BlockReader, locate: Locate) {
    this.#reader = reader;
    this.#locate = locate;
  }

  prefetch(from: number, to: number, bytesMax: number, onLoaded: (last: number) => void): void {
    // A failure is ignored here. If it recurs when the caller reads the entry, it is reported then.
    const loaded = this.#prefetches.then(() => this.#preload(from, to, bytesMax)).catch(() => from);
    this.#prefetches = loaded.then(() => {});
    loaded.then(onLoaded);
  }

  /**
   * Resolves with the last seq of the consecutive cached blocks that begin at `from`. If the block
   * at `from` is not cached, it is read first, together with the uncached blocks that follow it.
   */
  async #preload(from: number, to: number, bytesMax: number): Promise<number> {
    const place = this.#locate(from);
    if (place === null) return from;
    const [segment, first] = place;
    if (segment.damagedBlocks.has(first)) return from;
    const isCached = this.#reader.isCached(segment, first);
    const end = segment.at(first, COLUMN.offset) + bytesMax;
    const belongs = (block: number) =>
      block < segment.blocks &&
      segment.at(block, COLUMN.firstSeq) <= to &&
      segment.at(block, COLUMN.end) <= end &&
      !segment.damagedBlocks.has(block) &&
      this.#reader.isCached(segment, block) === isCached;
    let last = first;
    while (belongs(last + 1)) last += 1;
    const lastSeq = Math.min(to, segment.lastSeqOf(last));
    if (!isCached) await this.#reader.preload(segment, first, last);
    return lastSeq;
  }
}
