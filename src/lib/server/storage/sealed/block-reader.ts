/**
 * Reads the blocks of sealed segments through a cache. Every read is verified by
 * its checksum, so corrupt bytes are never returned; the block is marked as damaged instead.
 */
import { crc32 } from 'node:zlib';
import { DamagedError } from '../../core/log/cold-log.ts';
import { memoryBudget } from '../../http/memory-budget.ts';
import { type Directory, segmentFile } from '../directory.ts';
import { errorCode, isTransient, readAll } from '../disk.ts';
import { DecodedBlock } from './decode-block.ts';
import { LruCache } from './lru-cache.ts';
import type { SealedSegment } from './sealed-segment.ts';
import { COLUMN } from './segment-index.ts';

const BLOCK_CACHE_BYTES = 8 * 1024 * 1024;
const PRELOAD_BUFFER_BYTES = 1024 * 1024;

export interface DamageListener {
  onBlockDamaged(segment: SealedSegment, block: number, reason: string): void;
  /** Called when a block that was marked as damaged can be read again. */
  onBlockReadable(segment: SealedSegment, block: number, decoded: DecodedBlock): void;
}

export class BlockReader {
  readonly #directory: Directory;
  readonly #listener: DamageListener;
  /** A block that a reader has leased stays available, so that it is in memory only once. */
  readonly #blocks = new LruCache<number, DecodedBlock>(BLOCK_CACHE_BYTES, ({ chunk }) =>
    memoryBudget.blocks.isHeld(chunk.bytes.buffer),
  );
  /** The block of the previous call. A bulk reader requests it again for each entry. */
  #newest: { readonly id: number; readonly block: DecodedBlock } | null = null;
  /** Reused, because V8 collects all garbage whenever many buffers were allocated. */
  #preloadBuffer: Buffer | undefined;
  /** The number of blocks loaded from disk. */
  reads = 0;

  constructor(directory: Directory, listener: DamageListener) {
    this.#directory = directory;
    this.#listener = listener;
  }

  isCached(segment: SealedSegment, block: number): boolean {
    if (segment.damagedBlocks.has(block)) return false;
    return this.#blocks.get(segment.firstBlockId + block) !== undefined;
  }

  /** Empties the cache, because the blocks have changed. */
  clear(): void {
    this.#blocks.clear();
    this.#newest = null;
  }

  /** Returns a block, and blocks the process if it is not cached. Throws a `DamagedError`. */
  load(segment: SealedSegment, block: number): DecodedBlock {
    if (segment.damagedBlocks.has(block)) throw buildDamagedError(segment, block);
    const id = segment.firstBlockId + block;
    if (this.#newest?.id === id) return this.#newest.block;
    const loaded = this.#blocks.get(id) ?? this.#decode(segment, block, this.#read(segment, block));
    this.#newest = { id, block: loaded };
    return loaded;
  }

  /** Reads and verifies a block, bypassing the cache. Throws a `DamagedError`. */
  #read(segment: SealedSegment, block: number): Buffer {
    const offset = segment.at(block, COLUMN.offset);
    const length = segment.at(block, COLUMN.end) - offset;
    let reason = 'the checksum is wrong';
    try {
      const raw = this.#directory.withFile(segmentFile(segment.name), (fd) =>
        readAll(this.#directory.disk, fd, offset, length),
      );
      if (isIntact(segment, block, raw)) return raw;
    } catch (error) {
      if (isTransient(error)) {
        // The block is not marked, so the next read tries again.
        const { firstSeq, lastSeq } = segment.startOf(block);
        throw new DamagedError(firstSeq, lastSeq, errorCode(error));
      }
      reason = `cannot be read: ${errorCode(error)}`;
    }
    this.#listener.onBlockDamaged(segment, block, reason);
    throw buildDamagedError(segment, block);
  }

  #decode(segment: SealedSegment, block: number, raw: Buffer): DecodedBlock {
    // Such a block is never in the shared buffer.
    const mayKeepRaw = raw.length > PRELOAD_BUFFER_BYTES;
    const decoded = new DecodedBlock(raw, segment.startOf(block), mayKeepRaw);
    this.#blocks.set(segment.firstBlockId + block, decoded, decoded.bytes);
    this.reads += 1;
    return decoded;
  }

  /**
   * Caches the blocks `first..last` without blocking. Calls share one buffer, so they must not
   * overlap. A block that cannot be read is skipped, and `load` reports it later.
   */
  async preload(segment: SealedSegment, first: number, last: number): Promise<void> {
    this.#preloadBuffer ??= Buffer.allocUnsafeSlow(PRELOAD_BUFFER_BYTES);
    const raws = await this.#readIntact(segment, first, last, this.#preloadBuffer);
    for (const [index, raw] of raws.entries()) {
      const block = first + index;
      // Meanwhile, a truncation may have removed the block, or `load` may have read it.
      if (raw !== null && block < segment.blocks && !this.isCached(segment, block))
        this.#decode(segment, block, raw);
    }
  }

  /**
   * Checks the blocks `first..last` on disk, and updates which of them are damaged.
   * @param isRetained whether a block is still part of the log, and so must exist
   */
  async verify(
    segment: SealedSegment,
    first: number,
    last: number,
    isRetained: (block: number) => boolean,
  ): Promise<void> {
    for (const [index, raw] of (await this.#readIntact(segment, first, last)).entries()) {
      const block = first + index;
      if (!isRetained(block)) continue;
      if (raw !== null) {
        if (segment.damagedBlocks.delete(block))
          this.#listener.onBlockReadable(segment, block, this.#decode(segment, block, raw));
      } else if (!segment.damagedBlocks.has(block)) {
        try {
          // Unlike the asynchronous read, this one cannot race with a rename.
          this.#read(segment, block);
        } catch {
          // The listener has been called, unless the error is transient.
        }
      }
    }
  }

  /** The bytes of each of the blocks `first..last`; null for one that is unreadable or corrupt. */
  async #readIntact(segment: SealedSegment, first: number, last: number, into?: Buffer) {
    const base = segment.at(first, COLUMN.offset);
    const length = segment.at(last, COLUMN.end) - base;
    const bytes = await this.#directory
      .readAsync(segmentFile(segment.name), base, length, into)
      .catch(() => Buffer.alloc(0));
    return Array.from({ length: last - first + 1 }, (_, index) => {
      const block = first + index;
      const [offset, end] = [segment.at(block, COLUMN.offset), segment.at(block, COLUMN.end)];
      const raw = bytes.subarray(offset - base, end - base);
      return isIntact(segment, block, raw) ? raw : null;
    });
  }
}

function isIntact(segment: SealedSegment, block: number, raw: Buffer): boolean {
  const length = segment.at(block, COLUMN.end) - segment.at(block, COLUMN.offset);
  return raw.length === length && crc32(raw) === segment.at(block, COLUMN.crc);
}

/** The error for a damaged block. It names the whole run of damaged blocks around it. */
export function buildDamagedError(segment: SealedSegment, block: number): DamagedError {
  let [first, last] = [block, block];
  while (segment.damagedBlocks.has(first - 1)) first -= 1;
  while (segment.damagedBlocks.has(last + 1)) last += 1;
  return new DamagedError(segment.at(first, COLUMN.firstSeq), segment.lastSeqOf(last));
}
