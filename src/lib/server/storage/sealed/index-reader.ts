/** Reads the parts of sealed segments' indexes, and verifies their checksums. */
import { crc32 } from 'node:zlib';
import { DamagedError } from '../../core/log/cold-log.ts';
import { type Directory, indexFile } from '../directory.ts';
import { errorCode, isTransient } from '../disk.ts';
import { type PartExtent, readPart } from './index-file.ts';
import { LruCache } from './lru-cache.ts';
import type { SealedSegment } from './sealed-segment.ts';
import type { PartName } from './segment-index.ts';

const PART_CACHE_BYTES = 4 * 1024 * 1024;

export class IndexReader {
  readonly #directory: Directory;
  readonly #onDamaged: (segment: SealedSegment) => void;
  readonly #parts = new LruCache<PartExtent, Uint8Array>(PART_CACHE_BYTES);

  constructor(directory: Directory, onDamaged: (segment: SealedSegment) => void) {
    this.#directory = directory;
    this.#onDamaged = onDamaged;
  }

  /**
   * A part of a segment's index, which is empty if the index has no such part. Null if the index is
   * missing or damaged. Throws a transient `DamagedError`.
   */
  read(segment: SealedSegment, name: PartName): Uint8Array | null {
    const extent = segment.extents[name];
    if (extent === undefined || extent.length === 0)
      return segment.index?.parts[name] ?? new Uint8Array();
    if (segment.isIndexDamaged) return null;
    let bytes: Uint8Array | null;
    try {
      bytes = readPart(this.#directory, segment.name, extent);
    } catch (error) {
      throw new DamagedError(segment.firstSeq, segment.lastSeq, errorCode(error));
    }
    if (bytes === null) this.#onDamaged(segment);
    return bytes;
  }

  /** As `read`, through a cache. */
  readCached(segment: SealedSegment, name: PartName): Uint8Array | null {
    const extent = segment.extents[name];
    const cached = extent && this.#parts.get(extent);
    if (cached !== undefined) return cached;
    const bytes = this.read(segment, name);
    if (extent !== undefined && bytes !== null) this.#parts.set(extent, bytes, bytes.length);
    return bytes;
  }

  /** Checks the parts in a segment's index file. After a transient error, the next scrub does. */
  async verify(segment: SealedSegment): Promise<void> {
    const name = indexFile(segment.name);
    for (const { offset, length, crc } of Object.values(segment.extents)) {
      try {
        const bytes = await this.#directory.readAsync(name, offset, length);
        if (bytes.length === length && crc32(bytes) === crc) continue;
      } catch (error) {
        if (isTransient(error)) return;
      }
      this.#onDamaged(segment);
      return;
    }
  }
}
