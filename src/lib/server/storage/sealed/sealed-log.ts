/**
 * The entries of all sealed segments, as the core's `ColdLog`. Sizes and timestamps come from the
 * block tables in memory, so most queries about a range load at most the blocks at its two ends.
 */

import { randomInt } from 'node:crypto';
import type { HashKey } from '../../../protocol/encoding/half-sip-hash.ts';
import type { TagFilter } from '../../../protocol/tags/tags.ts';
import { firstWhere } from '../../core/binary-search.ts';
import { newestTimestamp } from '../../core/log/chunk.ts';
import type { TagSpan } from '../../core/log/cold-log.ts';
import { type ColdLog, type DamagedError, unlessDamaged } from '../../core/log/cold-log.ts';
import type { LogEvent } from '../../core/rejection.ts';
import { type Directory, indexFile, segmentFile } from '../directory.ts';
import type { Segment } from '../segments.ts';
import { BlockPrefetcher } from './block-prefetcher.ts';
import { BlockReader, buildDamagedError, type DamageListener } from './block-reader.ts';
import type { DecodedBlock } from './decode-block.ts';
import { IndexReader } from './index-reader.ts';
import { KeyLocator } from './key-locator.ts';
import { LookupTables } from './lookup-tables.ts';
import { SealedSegment } from './sealed-segment.ts';
import { COLUMN, type SegmentIndex } from './segment-index.ts';
import { TagLocator } from './tag-locator.ts';

/** The sizes of the retained entries, in bytes. */
type Totals = Readonly<Record<'textBytes' | 'tagBytes' | 'keyBytes', number>>;

export class SealedLog implements ColdLog, DamageListener {
  readonly reader: BlockReader;
  readonly indexReader: IndexReader;
  readonly prefetcher: BlockPrefetcher;
  readonly lookups: LookupTables;
  /** The secret of the key fingerprints, which all indexes of a directory share. */
  readonly hashKey: HashKey;
  readonly #keys: KeyLocator;
  readonly #tags: TagLocator;
  /** The segments with retained entries, in order. Together they have `#start..length`. */
  #segments: SealedSegment[] = [];
  /** The segments that have damaged blocks or a damaged index. */
  readonly #damaged = new Set<SealedSegment>();
  #start = 1;
  length = 0;
  #nextBlockId = 1;
  /** Null after a change, until it is needed. */
  #totals: Totals | null = null;
  /** How many reads were replaced by an estimate because of a transient error. */
  #transientErrors = 0;
  /** The segment and block of the previous lookup. */
  #place: readonly [SealedSegment, number] | null = null;
  /** Called when damage is found, and when a start builds many lookup tables. */
  onDamage: (event: LogEvent) => void = () => {};
  /**
   * Called once the entries before `start` are no longer read, so that their files may be removed.
   */
  onTrimmed: (start: number) => void = () => {};

  constructor(directory: Directory, hashKey: HashKey = [randomInt(2 ** 32), randomInt(2 ** 32)]) {
    this.reader = new BlockReader(directory, this);
    this.indexReader = new IndexReader(directory, (segment) => this.onIndexDamaged(segment));
    this.prefetcher = new BlockPrefetcher(this.reader, (seq) =>
      seq < this.#start || seq > this.length ? null : this.#locate(seq),
    );
    this.hashKey = hashKey;
    this.lookups = new LookupTables(directory, this, (event) => this.onDamage(event));
    this.#keys = new KeyLocator(this.indexReader, this.lookups, hashKey);
    this.#tags = new TagLocator(this.lookups, hashKey);
  }

  get start(): number {
    return this.#start;
  }

  get segments(): readonly SealedSegment[] {
    return this.#segments;
  }

  // --- changes ---------------------------------------------------------------------------------

  /**
   * Adds the segment that follows all others.
   * @param isUnindexed whether `index` is only a stand-in for a segment that cannot be read
   */
  add(name: Segment, index: SegmentIndex, isUnindexed = false): SealedSegment {
    const segment = this.#create(name, index);
    this.length = segment.lastSeq;
    if (segment.blocks === 0) return segment;
    this.#segments.push(segment);
    segment.isUnindexed = isUnindexed;
    this.#remember(segment);
    return segment;
  }

  /** Replaces a segment whose file or index was rebuilt. It has the same entries. */
  replace(old: SealedSegment, index: SegmentIndex): SealedSegment {
    const segment = this.#create(old.name, index);
    this.#segments[this.#segments.indexOf(old)] = segment;
    this.#forget(old);
    this.#remember(segment);
    this.#shorten(segment, old.lastSeq);
    return segment;
  }

  #create(name: Segment, index: SegmentIndex): SealedSegment {
    const segment = new SealedSegment(name, index, this.#nextBlockId);
    this.#nextBlockId += segment.blocks;
    this.#totals = null;
    return segment;
  }

  #remember(segment: SealedSegment): void {
    this.#keys.add(segment);
    this.lookups.add(segment);
  }

  #forget(segment: SealedSegment): void {
    this.#keys.remove(segment);
    this.lookups.remove(segment);
    this.#damaged.delete(segment);
    this.#place = null;
  }

  trim(start: number): void {
    this.#start = start;
    this.#totals = null;
    for (const segment of this.#segments.splice(0, this.#findSegmentIndex(start)))
      this.#forget(segment);
    this.onTrimmed(start);
  }

  truncate(length: number): void {
    if (length >= this.length) return;
    const kept = length < this.#start ? 0 : this.#findSegmentIndex(length) + 1;
    for (const segment of this.#segments.splice(kept)) this.#forget(segment);
    const last = this.#segments.at(-1);
    if (last !== undefined) this.#shorten(last, length);
    this.length = length;
    this.#totals = null;
  }

  #shorten(segment: SealedSegment, lastSeq: number): void {
    if (lastSeq >= segment.lastSeq) return;
    const block = segment.findBlock(lastSeq);
    segment.newestTime = segment.timeAfter(block);
    segment.textBytes = segment.textAfter(block);
    segment.tagBytes = segment.tagsAfter(block);
    segment.isEstimated = lastSeq < segment.lastSeqOf(block);
    segment.blocks = block + 1;
    segment.lastSeq = lastSeq;
    for (const dead of segment.damagedBlocks) if (dead > block) segment.damagedBlocks.delete(dead);
    this.#place = null;
    this.reader.clear();
    this.#orEstimate(() => this.#correctSizes(segment), undefined);
  }

  /** Replaces the estimates of a truncation, unless the block is damaged. Throws a `DamagedError`. */
  #correctSizes(segment: SealedSegment): void {
    const block = segment.blocks - 1;
    if (!segment.isEstimated || segment.damagedBlocks.has(block)) return;
    const { chunk } = this.reader.load(segment, block);
    segment.textBytes = segment.at(block, COLUMN.textBefore) + chunk.bytes.length;
    segment.tagBytes =
      segment.at(block, COLUMN.tagsBefore) + (chunk.tags?.sizeBefore(chunk.count) ?? 0);
    segment.newestTime = newestTimestamp(chunk, chunk.count);
    segment.isEstimated = false;
  }

  /** The result of `read`, or `estimate` if a block cannot be read. */
  #orEstimate<Result>(read: () => Result, estimate: Result): Result {
    return unlessDamaged(read, ({ isTransient }) => {
      if (isTransient) this.#transientErrors += 1;
      return estimate;
    });
  }

  restart(start: number): void {
    for (const segment of this.#segments.splice(0)) this.#forget(segment);
    this.reader.clear();
    this.#start = start;
    this.length = start - 1;
    this.#totals = null;
  }

  // --- reads -----------------------------------------------------------------------------------

  /** The index of the first segment that ends at `seq` or later. */
  #findSegmentIndex(seq: number): number {
    return firstWhere(0, this.#segments.length, (i) => this.#segmentAt(i).lastSeq >= seq);
  }

  #segmentAt(index: number): SealedSegment {
    return this.#segments[index] as SealedSegment;
  }

  #locate(seq: number): readonly [segment: SealedSegment, block: number] {
    const place = this.#place;
    const isSame =
      place !== null &&
      seq >= place[0].at(place[1], COLUMN.firstSeq) &&
      seq <= place[0].lastSeqOf(place[1]);
    if (isSame) return place;
    const segment = this.#segmentAt(this.#findSegmentIndex(seq));
    this.#place = [segment, segment.findBlock(seq)];
    return this.#place;
  }

  loadBlock(seq: number): DecodedBlock {
    const place = this.#locate(seq);
    return this.reader.load(place[0], place[1]);
  }

  describeBlock(seq: number) {
    const [segment, block] = this.#locate(seq);
    const bytes = segment.at(block, COLUMN.end) - segment.at(block, COLUMN.offset);
    return { to: segment.lastSeqOf(block), bytes, isCached: this.reader.isCached(segment, block) };
  }

  /** The bytes of the segment's texts and commas before `seq`, which may be outside it. */
  #textBefore(segment: SealedSegment, seq: number): number {
    if (seq > segment.lastSeq) {
      this.#correctSizes(segment);
      return segment.textBytes;
    }
    const block = segment.findBlock(seq);
    const before = segment.at(block, COLUMN.textBefore);
    const count = seq - segment.at(block, COLUMN.firstSeq);
    if (count <= 0) return before;
    return before + (this.reader.load(segment, block).chunk.ends[count - 1] as number);
  }

  /** The size of the segment's tags before `seq`, which must not be after it. */
  #tagsBefore(segment: SealedSegment, seq: number): number {
    const block = segment.findBlock(seq);
    const before = segment.at(block, COLUMN.tagsBefore);
    const count = seq - segment.at(block, COLUMN.firstSeq);
    if (count <= 0) return before;
    return before + (this.reader.load(segment, block).chunk.tags?.sizeBefore(count) ?? 0);
  }

  #trimmedTags(segment: SealedSegment): number {
    return this.#orEstimate(
      () => this.#tagsBefore(segment, this.#start),
      segment.at(segment.findBlock(this.#start), COLUMN.tagsBefore),
    );
  }

  get tagBytes(): number {
    return this.#countTotals().tagBytes;
  }

  findTagSpan(seq: number, filter: TagFilter): TagSpan {
    return this.#tags.findSpan(this.#segmentAt(this.#findSegmentIndex(seq)), seq, filter);
  }

  countTextBytes(from: number, to: number): number {
    let bytes = 0;
    for (const segment of this.#segments.slice(
      this.#findSegmentIndex(from),
      this.#findSegmentIndex(to) + 1,
    ))
      bytes += this.#textBefore(segment, to + 1) - this.#textBefore(segment, from);
    return bytes;
  }

  countBytesFrom(seq: number): number {
    const [first, block] = this.#locate(seq);
    const before = this.#orEstimate(
      () => this.#textBefore(first, seq) + this.#tagsBefore(first, seq),
      first.at(block, COLUMN.textBefore) + first.at(block, COLUMN.tagsBefore),
    );
    const segments = this.#segments.slice(this.#findSegmentIndex(seq));
    return segments.reduce((sum, { textBytes, tagBytes }) => sum + textBytes + tagBytes, -before);
  }

  /** The bytes of the segment's trimmed texts. A damaged block counts as retained. */
  #trimmedText(segment: SealedSegment): number {
    return this.#orEstimate(
      () => this.#textBefore(segment, this.#start),
      segment.at(segment.findBlock(this.#start), COLUMN.textBefore),
    );
  }

  get textBytes(): number {
    return this.#countTotals().textBytes;
  }

  get keyBytes(): number {
    return this.#countTotals().keyBytes;
  }

  #countTotals(): Totals {
    if (this.#totals !== null) return this.#totals;
    let textBytes = 0;
    let tagBytes = 0;
    let keyBytes = 0;
    const transientErrors = this.#transientErrors;
    for (const segment of this.#segments) {
      this.#orEstimate(() => this.#correctSizes(segment), undefined);
      const { head, firstSeq, lastSeq } = segment;
      const retained = lastSeq + 1 - Math.max(firstSeq, this.#start);
      textBytes += segment.textBytes - this.#trimmedText(segment);
      tagBytes += segment.tagBytes - this.#trimmedTags(segment);
      keyBytes += Math.ceil((head.keyBytes * retained) / (head.lastSeq + 1 - firstSeq));
    }
    const totals = { textBytes, tagBytes, keyBytes };
    // No event reports the end of a transient error, so the next call must count again.
    if (this.#transientErrors === transientErrors) this.#totals = totals;
    return totals;
  }

  newestTimeAt(seq: number): number {
    const [segment, block] = this.#locate(seq);
    if (seq === segment.lastSeqOf(block) && !segment.isEstimated) return segment.timeAfter(block);
    const read = () => {
      const { chunk } = this.reader.load(segment, block);
      return newestTimestamp(chunk, seq - chunk.firstSeq + 1);
    };
    return unlessDamaged(read, () => segment.timeAfter(block));
  }

  blockSince(time: number): number {
    const index = firstWhere(
      0,
      this.#segments.length,
      (i) => this.#segmentAt(i).newestTime >= time,
    );
    const segment = this.#segmentAt(index);
    const block = firstWhere(0, segment.blocks, (i) => segment.timeAfter(i) >= time);
    return Math.max(this.#start, segment.at(block, COLUMN.firstSeq));
  }

  blockBeyond(bytes: number, overhead: number): { seq: number; rest: number } {
    let seq = this.#start;
    let rest = bytes;
    for (const segment of this.#segments) {
      let before = this.#trimmedText(segment) + this.#trimmedTags(segment);
      for (let block = segment.findBlock(seq); block < segment.blocks; block += 1) {
        const next = segment.lastSeqOf(block) + 1;
        const after = segment.textAfter(block) + segment.tagsAfter(block);
        const size = after - before + overhead * (next - seq);
        if (size > rest) return { seq, rest };
        seq = next;
        rest = rest - size;
        before = after;
      }
    }
    return { seq, rest };
  }

  blocksWithKey(key: string): readonly number[] {
    const seqs: number[] = [];
    for (const [segment, block] of this.#keys.find(key)) {
      if (block < segment.blocks && segment.lastSeqOf(block) >= this.#start)
        seqs.push(segment.lastSeqOf(block));
    }
    return seqs.length > 1 ? seqs.sort((a, b) => a - b) : seqs;
  }

  prefetch(...request: Parameters<ColdLog['prefetch']>): void {
    this.prefetcher.prefetch(...request);
  }

  // --- damage ----------------------------------------------------------------------------------

  /** Whether a block is part of the log. */
  isRetained(segment: SealedSegment, block: number): boolean {
    const isListed = this.#segments[this.#findSegmentIndex(segment.lastSeq)] === segment;
    return isListed && block < segment.blocks && segment.lastSeqOf(block) >= this.#start;
  }

  onBlockDamaged(segment: SealedSegment, block: number, reason: string): void {
    segment.damagedBlocks.add(block);
    if (!this.isRetained(segment, block)) return;
    const { firstSeq, lastSeq } = segment.startOf(block);
    this.#reportDamage(segment, firstSeq, lastSeq, reason);
  }

  /** Marks all blocks as damaged, with one log event. */
  onSegmentDamaged(segment: SealedSegment, reason: string): void {
    for (let block = 0; block < segment.blocks; block += 1) segment.damagedBlocks.add(block);
    if (segment.blocks === 0 || !this.isRetained(segment, segment.blocks - 1)) return;
    this.#reportDamage(segment, Math.max(segment.firstSeq, this.#start), segment.lastSeq, reason);
  }

  #reportDamage(segment: SealedSegment, from: number, to: number, reason: string): void {
    this.#damaged.add(segment);
    const fields = { file: segmentFile(segment.name), from, to, reason };
    this.onDamage({ level: 'error', event: 'segment-damaged', fields });
  }

  /**
   * A trim or a truncation within a damaged block has only estimated the sizes. This corrects them.
   */
  onBlockReadable(segment: SealedSegment): void {
    this.#totals = null;
    this.#orEstimate(() => this.#correctSizes(segment), undefined);
  }

  onIndexDamaged(segment: SealedSegment): void {
    if (segment.isIndexDamaged || !this.isRetained(segment, segment.blocks - 1)) return;
    segment.isIndexDamaged = true;
    this.#damaged.add(segment);
    const fields = { file: indexFile(segment.name) };
    this.onDamage({ level: 'warn', event: 'index-damaged', fields });
  }

  /** Finds the damaged blocks of a damaged segment, by loading all its retained blocks. */
  findDamage(segment: SealedSegment): void {
    for (let block = segment.findBlock(this.#start); block < segment.blocks; block += 1) {
      unlessDamaged(
        () => this.reader.load(segment, block),
        () => null,
      );
    }
  }

  /** The segments that must be repaired, in order. */
  damagedSegments(): SealedSegment[] {
    for (const segment of this.#damaged) {
      for (const block of segment.damagedBlocks) {
        if (!this.isRetained(segment, block)) segment.damagedBlocks.delete(block);
      }
      if (!segment.needsRepair) this.#damaged.delete(segment);
    }
    return [...this.#damaged].sort((a, b) => a.lastSeq - b.lastSeq);
  }

  damage(): DamagedError[] {
    if (this.#damaged.size === 0) return [];
    return this.damagedSegments().flatMap((segment) =>
      [...segment.damagedBlocks]
        .filter((block) => !segment.damagedBlocks.has(block - 1))
        .sort((a, b) => a - b)
        .map((block) => buildDamagedError(segment, block)),
    );
  }
}
