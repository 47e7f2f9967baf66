/**
 * The port through which a log reads the entries that are no longer in memory: those of the sealed
 * segments on disk. Reads are synchronous, so correctness never depends on a cache. Bulk readers
 * call `prefetch` first, so that they do not block the process.
 */

import type { HashKey } from '../../../protocol/encoding/half-sip-hash.ts';
import type { TagFilter } from '../../../protocol/tags/tags.ts';
import type { KeyVisitor } from '../keys/idempotency.ts';
import type { Chunk } from './chunk.ts';

/** Consecutive entries that are loaded together. A block never splits a keyed append. */
export interface ColdBlock {
  readonly chunk: Chunk;
  /** The memory that the block uses with its keys and tags, roughly. */
  readonly bytes: number;
  /** Visits the block's keyed appends in ascending order, including trimmed ones. */
  forEachKey(visit: KeyVisitor): void;
}

/** What is known about a block without loading it. */
export interface BlockInfo {
  /** Its last seq. */
  readonly to: number;
  /** Its size on disk. */
  readonly bytes: number;
  /** Whether `loadBlock` would return it without reading the disk. */
  readonly isCached: boolean;
}

/** Consecutive entries that a search handles in one step. */
export interface TagSpan {
  readonly from: number;
  readonly to: number;
  /** If true, the entries are one chunk or block. */
  readonly mayMatch: boolean;
}

/** Every seq passed to these methods is within the retained part of `1..length`. */
export interface ColdLog {
  /** The last seq that is read through this port; below the log's start if there is none. */
  readonly length: number;
  /** The bytes of the retained texts and their commas. */
  readonly textBytes: number;
  /** What the retained tags count towards the size of the log, in bytes. */
  readonly tagBytes: number;
  /** The secret with which the indexes hash tags. */
  readonly hashKey: HashKey;
  /** What the retained keys count towards the size of the log, in bytes. */
  readonly keyBytes: number;
  /** Throws a `DamagedError` if the block cannot be read. */
  loadBlock(seq: number): ColdBlock;
  describeBlock(seq: number): BlockInfo;
  /** The bytes of the texts and commas at `from..to`. Loads at most two blocks. */
  countTextBytes(from: number, to: number): number;
  /**
   * The bytes of the texts, commas and tags from `seq` on. Loads its block, unless it is the first entry
   * there. A damaged block counts in full.
   */
  countBytesFrom(seq: number): number;
  /** As `Log.newestTimeAt`. In a damaged block, the newest timestamp of the whole block. */
  newestTimeAt(seq: number): number;
  /** The first retained seq of the first block that has a timestamp at or after `time`. */
  blockSince(time: number): number;
  /**
   * The first retained seq of the block in which the retained entries exceed `bytes`, or
   * `length + 1`, and how many of the bytes remain at that seq.
   *
   * @param overhead the bytes that an entry counts beyond its text, comma and tags
   */
  blockBeyond(bytes: number, overhead: number): { readonly seq: number; readonly rest: number };
  /**
   * A retained seq of each block that may have this key, ascending. Loads no block, but may read a
   * few pages of an index, and throws a `DamagedError` if it cannot.
   */
  blocksWithKey(key: string): readonly number[];
  /** The block at `seq` if it may match; otherwise a range around `seq` that has no match. */
  findTagSpan(seq: number, filter: TagFilter): TagSpan;
  /**
   * The ranges that are known to be damaged, in order. The first may begin with trimmed entries.
   */
  damage(): readonly DamagedError[];
  /**
   * Loads about `bytesMax` bytes of entries from `from` on in the background. Calls `onLoaded`
   * asynchronously with the last seq, from `from` to `to`, that should be read next.
   */
  prefetch(from: number, to: number, bytesMax: number, onLoaded: (last: number) => void): void;
  /** Drops the entries before `start`, which may be beyond `length`. */
  trim(start: number): void;
  /** Drops the entries after `length`, if there are any. */
  truncate(length: number): void;
  /** Drops all entries. The log continues at `start`. */
  restart(start: number): void;
}

/** Thrown by a read of the entries `from..to`, whose stored bytes are corrupt or unreadable. */
export class DamagedError extends Error {
  readonly from: number;
  readonly to: number;
  /** Whether the cause is not the disk but, for example, a lack of file descriptors. */
  readonly isTransient: boolean;

  /** @param transientCause the OS error code, if the next read may succeed without a repair */
  constructor(from: number, to: number, transientCause?: string) {
    const problem =
      transientCause === undefined
        ? 'are damaged on disk, and not repaired yet'
        : `cannot be read at the moment: ${transientCause}`;
    super(`seq ${from} to ${to} ${problem}`);
    this.isTransient = transientCause !== undefined;
    this.from = from;
    this.to = to;
  }
}

/** The result of `read`, or of `fallback` if the entries that it needs are damaged. */
export function unlessDamaged<Result>(
  read: () => Result,
  fallback: (damage: DamagedError) => Result,
): Result {
  try {
    return read();
  } catch (error) {
    if (error instanceof DamagedError) return fallback(error);
    throw error;
  }
}
