/**
 * Verifies and repairs sealed segments. The caller decides when, and fetches the lost entries from
 * other nodes.
 */
import type { EntryKeys } from '../../core/keys/idempotency.ts';
import { sliceMessages, type TimeRun } from '../../core/log/messages.ts';
import { type Directory, REPAIR_NAME, segmentFile } from '../directory.ts';
import { ScrubPosition } from '../scrub-position.ts';
import type { DecodedBlock } from './decode-block.ts';
import type { IndexWriter } from './index-writer.ts';
import { rebuildIndex } from './rebuild-index.ts';
import { type Entries, rewriteSegment } from './rewrite.ts';
import type { SealedLog } from './sealed-log.ts';
import type { SealedSegment } from './sealed-segment.ts';
import { COLUMN } from './segment-index.ts';

/** The size of one read of a verification. */
const VERIFY_BYTES = 1024 * 1024;
const ascii = new TextDecoder();

/** Resolves with this log's entries `from..to` from another node, or rejects with the reason. */
export type FetchEntries = (from: number, to: number) => Promise<readonly Entries[]>;

/** The size of a read, and the first seq that is not checked yet. */
interface Progress {
  readonly bytes: number;
  readonly next: number;
}

export class Repairer {
  readonly log: SealedLog;
  readonly scrubPosition: ScrubPosition;
  readonly #directory: Directory;
  readonly #indexes: IndexWriter;

  constructor(directory: Directory, log: SealedLog, indexes: IndexWriter) {
    this.#directory = directory;
    this.log = log;
    this.scrubPosition = new ScrubPosition(directory);
    this.#indexes = indexes;
  }

  /**
   * Checks a segment on disk from the seq `from` on, then its index, and then the lookup file that
   * begins with it. Yields after each read of the segment or the lookup file.
   */
  async *verify(segment: SealedSegment, from = 1): AsyncGenerator<Progress> {
    yield* this.#verifySegment(segment, from);
    for await (const bytes of this.log.lookups.verify(segment))
      yield { bytes, next: segment.lastSeq + 1 };
  }

  async *#verifySegment(segment: SealedSegment, from = 1): AsyncGenerator<Progress> {
    const { log } = this;
    const isRetained = (block: number) => log.isRetained(segment, block);
    for (let first = segment.findBlock(Math.max(from, log.start)); isRetained(first);) {
      const offset = segment.at(first, COLUMN.offset);
      let last = first;
      while (last + 1 < segment.blocks && segment.at(last, COLUMN.end) - offset < VERIFY_BYTES)
        last += 1;
      await log.reader.verify(segment, first, last, isRetained);
      yield { bytes: segment.at(last, COLUMN.end) - offset, next: segment.lastSeqOf(last) + 1 };
      first = Math.max(last + 1, segment.findBlock(log.start));
    }
    if (isRetained(segment.blocks - 1)) await log.indexReader.verify(segment);
  }

  /**
   * Replaces a damaged segment and its index, or only the index if the segment is intact. Resolves
   * with the number of entries fetched, or with null if no repair was needed after all. Rejects,
   * having changed nothing, if it cannot be done now.
   */
  async repair(segment: SealedSegment, fetch: FetchEntries): Promise<number | null> {
    const { log } = this;
    // Find all the damage first. A read error may also have been temporary.
    for await (const _ of this.#verifySegment(segment));
    const isDamaged = () => log.damagedSegments().includes(segment);
    if (!isDamaged()) return null;
    const index =
      segment.damagedBlocks.size === 0 ? await rebuildIndex(this.#directory, segment) : null;
    if (!isDamaged()) return null;
    if (index === null) return this.#rewrite(segment, fetch);
    this.#indexes.add(log.replace(segment, index), 'nothing');
    return 0;
  }

  async #rewrite(segment: SealedSegment, fetch: FetchEntries): Promise<number> {
    const { log } = this;
    const start = log.start;
    // Otherwise a transient error would make `newestTimeAt` an estimate, and the file would keep it.
    if (!segment.damagedBlocks.has(segment.findBlock(start)))
      log.reader.load(segment, segment.findBlock(start));
    const lastSeq = segment.lastSeq;
    const timeBefore =
      start > segment.firstSeq ? log.newestTimeAt(start - 1) : segment.at(0, COLUMN.timeBefore);
    const fetched = new Map<number, readonly Entries[]>();
    let count = 0;
    for (const block of [...segment.damagedBlocks]) {
      const from = Math.max(start, segment.at(block, COLUMN.firstSeq));
      const to = segment.lastSeqOf(block);
      fetched.set(block, await fetch(from, to));
      count += to - from + 1;
    }
    const file = this.#directory.createFile(REPAIR_NAME, new Uint8Array());
    if (file === null) throw new Error('the disk is full');
    try {
      const entries = this.#collectEntries(segment, start, fetched);
      const index = await rewriteSegment(file, segment, { start, timeBefore }, entries);
      await this.#directory.syncFileAsync(REPAIR_NAME);
      if (lastSeq < segment.head.lastSeq) await this.#syncTruncation(segment);
      if (segment.lastSeq !== lastSeq || !log.isRetained(segment, segment.blocks - 1))
        throw new Error('the log was trimmed or truncated meanwhile');
      this.#directory.assertInPlace(null, '');
      if (!this.#directory.rename(REPAIR_NAME, segmentFile(segment.name)))
        throw new Error('the repaired file cannot be renamed');
      // The repair has taken effect, so nothing below may throw.
      this.#indexes.delete(segment);
      this.#indexes.add(log.replace(segment, index), 'directory');
      return count;
    } finally {
      file.close();
      this.#directory.remove(REPAIR_NAME);
    }
  }

  /**
   * Syncs the later segments, whose header records the truncation. The repaired file has
   * placeholders instead of the truncated entries, and they would become visible if a power failure
   * lost that header.
   */
  async #syncTruncation({ name }: SealedSegment): Promise<void> {
    if (this.#directory.isSynced) return;
    for (const later of this.#directory.segments()) {
      if (later.number > name.number) await this.#directory.syncFileAsync(segmentFile(later));
    }
    this.#directory.syncAlways();
  }

  *#collectEntries(
    segment: SealedSegment,
    start: number,
    fetched: ReadonlyMap<number, readonly Entries[]>,
  ): Generator<Entries> {
    for (let block = segment.findBlock(start); block < segment.blocks; block += 1) {
      yield* fetched.get(block) ?? [sliceEntries(this.log.reader.load(segment, block), start)];
    }
  }
}

/** The entries of a block from `start` on. */
function sliceEntries(block: DecodedBlock, start: number): Entries {
  const { chunk } = block;
  const from = Math.max(start, chunk.firstSeq);
  const keys: EntryKeys[number][] = [];
  block.forEachKey((first, last, bytes, keyStart, keyEnd) => {
    const key = ascii.decode(bytes.subarray(keyStart, keyEnd));
    for (let seq = Math.max(from, first); seq <= last; seq += 1) keys.push([seq, key]);
  });
  const times: TimeRun[] = [];
  for (let index = 0; index < chunk.count; index = chunk.times.endOf(index, chunk.count - 1) + 1)
    times.push([index, Math.max(0, chunk.times.at(index))]);
  const ends = [...chunk.ends];
  const tags = ends.map((_, index) => chunk.tags?.at(index) ?? '');
  const all = { bytes: chunk.bytes, ends, times, tags };
  return { from, messages: sliceMessages(all, from - chunk.firstSeq), keys };
}
