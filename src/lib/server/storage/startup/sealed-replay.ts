/**
 * Restores the sealed segments at a start. A segment with a usable index is not read. Any other is
 * replayed and indexed. If that finds damage, the node still starts, with the damaged range marked
 * for repair. A transient error is no damage: the start fails with `EXIT_IO`.
 *
 * A failed attempt leaves the restored log half changed, so the caller starts over after `retry`.
 */
import type { LogEvent } from '../../core/rejection.ts';
import {
  type Directory,
  indexFile,
  type SegmentName,
  segmentFile,
  syncDirectory,
} from '../directory.ts';
import { EXIT_IO, errorCode, isTransient, StorageError } from '../disk.ts';
import { readIndex, readPart, type StoredIndex } from '../sealed/index-file.ts';
import { IndexWriter } from '../sealed/index-writer.ts';
import { hasSparseRanges } from '../sealed/key-parts.ts';
import { type FoundFile, findLookupFiles } from '../sealed/lookup-file.ts';
import { describeMember } from '../sealed/lookup-table.ts';
import { SealedLog } from '../sealed/sealed-log.ts';
import {
  buildIndex,
  HASH_PARTS,
  type PartName,
  type SegmentIndex,
} from '../sealed/segment-index.ts';
import { asWords } from '../sealed/typed-bytes.ts';
import type { Segment } from '../segments.ts';
import { readLines } from './line-reader.ts';
import { RestoredLog } from './restored-log.ts';
import { salvageIndex } from './salvage.ts';
import { corruptionError } from './segment-reader.ts';

/**
 * How a sealed segment is restored:
 *
 * - `index`: from the index file that was found.
 * - `replay`: by reading all its records.
 * - `rebuilt`: from the index that a replay has built in an earlier attempt.
 * - `damaged`: its replay has failed, so from its index file or else from a stand-in
 *   (`salvage.ts`).
 */
type Strategy = 'index' | 'replay' | 'rebuilt' | 'damaged';

const EMPTY = 'the file is missing or empty';

export class SealedReplay {
  readonly #directory: Directory;
  readonly #logEvent: (event: LogEvent) => void;
  /** By segment number; absent until the first attempt. */
  readonly #strategies = new Map<number, Strategy>();
  /** By segment number: the error that its replay has found. */
  readonly #errors = new Map<number, Error>();
  /** The numbers of the segments whose file is missing or empty. */
  readonly #empty = new Set<number>();
  #lookupFiles: readonly FoundFile[] = [];
  /** The ids of the members of those files. */
  #memberIds = new Set<string>();
  sealed!: SealedLog;
  indexes!: IndexWriter;
  restored!: RestoredLog;

  constructor(directory: Directory, logEvent: (event: LogEvent) => void) {
    this.#directory = directory;
    this.#logEvent = logEvent;
  }

  /** Begins an attempt to restore these sealed segments. */
  begin(names: readonly SegmentName[]): void {
    let first: StoredIndex | null = null;
    for (const name of names)
      first ??= this.#read(indexFile(name), () => readIndex(this.#directory, name));
    this.#lookupFiles = this.#read('', () => findLookupFiles(this.#directory));
    const members = this.#lookupFiles.flatMap(({ summary }) => summary?.members ?? []);
    this.#memberIds = new Set(members.map(({ id }) => id));
    this.sealed = new SealedLog(this.#directory, first?.head.hashKey);
    this.indexes = new IndexWriter(this.#directory, this.sealed.lookups);
    this.restored = new RestoredLog(this.sealed);
  }

  /** Turns an error of `read` into a `StorageError`. */
  #read<Result>(file: string, read: () => Result): Result {
    try {
      return read();
    } catch (error) {
      const path = this.#directory.pathOf(file);
      throw new StorageError(EXIT_IO, `${path}: cannot be read: ${errorCode(error)}`);
    }
  }

  #readIndex(name: SegmentName): StoredIndex | null {
    const index = this.#read(indexFile(name), () => readIndex(this.#directory, name));
    return `${index?.head.hashKey}` === `${this.sealed.hashKey}` ? index : null;
  }

  /** Whether the parts that this start needs are intact, and new keys would load no blocks. */
  #isUsable(name: SegmentName, { head, parts, extents, version }: StoredIndex): boolean {
    const load = (part: PartName) => {
      const extent = extents[part];
      if (extent === undefined || extent.length === 0) return new Uint8Array();
      return this.#read(indexFile(name), () => readPart(this.#directory, name, extent));
    };
    if (version === 1) {
      const ranges = load('key-ranges');
      const entries = head.lastSeq + 1 - Math.max(head.start, name.firstSeq);
      if (ranges === null || hasSparseRanges(asWords(ranges), entries)) return false;
    }
    const { id } = describeMember(name, parts.blocks as Uint8Array, extents);
    return this.#memberIds.has(id) || HASH_PARTS.every((part) => load(part) !== null);
  }

  /** Whether the segment was indexed, which proves that it was once whole and synced. */
  wasIndexed(name: SegmentName): boolean {
    return this.#readIndex(name) !== null;
  }

  /**
   * Restores a segment without replaying it. Returns false if it must be replayed, and an error if
   * this attempt has failed.
   */
  restore(segment: Segment, next: SegmentName, buffer: Buffer): boolean | Error {
    const strategy = this.#strategies.get(segment.number) ?? 'index';
    const stored = strategy === 'replay' ? null : this.#readIndex(segment);
    if (strategy !== 'damaged' && !(stored?.isCurrent && this.#isUsable(segment, stored))) {
      this.#strategies.set(segment.number, 'replay');
      return false;
    }
    this.#strategies.set(segment.number, strategy);
    const index =
      stored ?? this.#read(segmentFile(segment), () => this.#salvage(segment, next, buffer));
    if (index === null || this.restored.addIndexed(index.head) !== null)
      return new Error('the index does not continue the log');
    const added = this.sealed.add(segment, index, stored === null);
    if (stored !== null) {
      added.extents = stored.extents;
      added.index = null;
    }
    this.restored.evict();
    return true;
  }

  #salvage(name: SegmentName, next: SegmentName, buffer: Buffer): SegmentIndex | null {
    const { log } = this.restored;
    try {
      return this.#directory.withFile(segmentFile(name), (fd) => {
        const lines = readLines(this.#directory.disk, fd, buffer);
        // The segment's header may truncate the log.
        const timeBefore = log.newestTimeAt(Math.min(log.length, name.firstSeq - 1));
        return salvageIndex(lines, name, next, timeBefore, this.sealed.hashKey);
      });
    } catch (error) {
      if (isTransient(error)) throw error;
      return null;
    }
  }

  /** Indexes the synced segment that has just been replayed, and frees its entries. */
  seal(segment: Segment, done: number, total: number): void {
    const { layout, log, keys } = this.restored;
    const index = buildIndex(layout, log, keys, this.sealed.hashKey);
    this.indexes.add(this.sealed.add(segment, index), 'nothing');
    this.restored.evict();
    this.#strategies.set(segment.number, 'rebuilt');
    const fields = { file: indexFile(segment), done, total };
    this.#logEvent({ level: 'info', event: 'index-built', fields });
  }

  /**
   * Marks a sealed segment as damaged if its file is empty although it has an index. Its replay
   * would succeed if the segment began with a truncation, and replace that index.
   */
  checkNotEmpty(name: SegmentName): void {
    if (this.#strategies.has(name.number)) return;
    const path = this.#directory.pathOf(segmentFile(name));
    if (this.#directory.disk.statSync(path).size > 0 || !this.wasIndexed(name)) return;
    this.#strategies.set(name.number, 'damaged');
    this.#empty.add(name.number);
    this.#errors.set(name.number, corruptionError(path, `damaged: ${EMPTY}`));
  }

  /**
   * Chooses another strategy after `error` at the segment `name`. Throws if none is left.
   *
   * @param previous the preceding segment, if the error is in the header of `name`. The cause may
   *   then be in either segment.
   * @param isSealed whether `name` is sealed and was once whole, so that it can be repaired
   */
  retry(error: Error, name: SegmentName, previous: SegmentName | undefined, isSealed: boolean) {
    const strategy = this.#strategies.get(name.number);
    const before = previous && this.#strategies.get(previous.number);
    if (strategy === 'index' || strategy === 'rebuilt') this.#strategies.set(name.number, 'replay');
    else if (previous && before === 'index') this.#strategies.set(previous.number, 'replay');
    else if (previous && before === 'damaged') throw this.#errors.get(previous.number);
    else if (strategy === 'damaged') throw this.#errors.get(name.number);
    else if (!isSealed) throw error;
    else {
      this.#strategies.set(name.number, 'damaged');
      this.#errors.set(name.number, error);
    }
  }

  /**
   * Ends the last attempt. `names` are the sealed segments, whose indexes are the only ones kept.
   */
  finish(names: readonly SegmentName[]): void {
    this.restored.applyTrims();
    this.sealed.onDamage = this.#logEvent;
    for (const segment of this.sealed.segments) {
      if (this.#empty.has(segment.name.number)) {
        this.sealed.onSegmentDamaged(segment, EMPTY);
        continue;
      }
      // A trim or a truncation may already have found damage, which is not logged yet.
      for (const block of segment.isUnindexed ? [0] : segment.damagedBlocks)
        this.sealed.onBlockDamaged(segment, block, 'the file has corrupt lines');
      if (this.#errors.has(segment.name.number)) this.sealed.findDamage(segment);
    }
    const needed = new Set(names.map(indexFile));
    const obsolete = this.#directory.indexes().filter((name) => !needed.has(name));
    for (const name of obsolete) this.#directory.remove(name);
    // After a torn tail, a sealed segment may become the open one again, or its name may be reused.
    // The removal must be durable, or a crash could bring back an index that no longer matches.
    if (obsolete.length > 0) syncDirectory(this.#directory.disk, this.#directory.path);
    this.sealed.lookups.open(this.#lookupFiles, this.restored.layout.blockBytes);
  }
}
