/**
 * The log: the messages at seq `start..length`, gapless and totally ordered, with the
 * epochs they were written in. A message's seq is its position in this log and is assigned once, by
 * `append`. A node exposes exactly the contiguous prefix that it has appended, minus what retention
 * has trimmed.
 *
 * Each message is stored once, as its JSON text followed by a comma, in large off-heap chunks.
 * Clients and peers get slices of those bytes without copying. A message never spans two chunks,
 * so slices always begin and end at message boundaries.
 *
 * A log on disk keeps only its newest messages in memory, and gets the chunks of older ones from a
 * `ColdLog`. Reading those may throw a `DamagedError`; changing the log never does.
 */

import type { HashKey } from '../../../protocol/encoding/half-sip-hash.ts';
import { haveSameTags, sizeOfTags, type TagFilter } from '../../../protocol/tags/tags.ts';
import { type Ballot, ballotMatches } from '../ballot.ts';
import { firstWhere } from '../binary-search.ts';
import { type Chunk, fill, newChunk, newestTimestamp, shortened, sizeBefore } from './chunk.ts';
import { type ColdLog, type DamagedError, type TagSpan, unlessDamaged } from './cold-log.ts';
import { countStarts, type EpochStart, findEpochStart, startsAfterTrim } from './epochs.ts';
import { messageText, type PackedMessages, sameBytes } from './messages.ts';

/**
 * The overhead charged per message beyond its JSON text and comma: its end offset. Timestamps are
 * not charged, so that existing size limits keep their meaning.
 */
const END_BYTES = 4;

/** The memory that these messages use in a log, in bytes. */
export function measureMessages({ bytes, ends, tags = [] }: PackedMessages): number {
  return tags.reduce((sum, one) => sum + sizeOfTags(one), bytes.length + END_BYTES * ends.length);
}

/** Messages that were copied into chunks but are not part of the log yet. */
export interface PreparedMessages {
  readonly count: number;
  readonly bytes: number;
  /** How many of them were copied into the free space of the log's last chunk. */
  readonly inLast: number;
  /** New chunks with the remaining messages. */
  readonly chunks: readonly Chunk[];
}

/** Bounds one step of a search for tags. */
const SKIPPED_CHUNKS_MAX = 64;

const NO_STARTS: readonly EpochStart[] = [];

/**
 * Where a log begins: its first seq, plus the known epochs and the newest timestamp of the trimmed
 * entries.
 */
export interface LogBase {
  readonly start: number;
  readonly epochs: readonly EpochStart[];
  readonly trimmedTime?: number;
}

/** The base of a log that was never trimmed. */
export const UNTRIMMED_BASE: LogBase = { start: 1, epochs: [] };

export class Log {
  /** The older entries; null for a log without a disk. */
  readonly cold: ColdLog | null;
  /** The entries after `coldLength`. */
  #chunks: Chunk[] = [];
  /** The index that `chunkOf` tries first, since most reads are sequential. May be outdated. */
  #recentChunk = 0;
  #epochs: EpochStart[] = [];
  #start = 1;
  #length = 0;
  /** The bytes of the retained texts and commas in `#chunks`. */
  #textBytes = 0;
  /** The size of their tags. */
  #tagBytes = 0;
  /** The length after each truncation, oldest first. */
  #truncations: readonly number[] = [];
  #revision = 0;
  /** The newest timestamp among the trimmed messages, in ms since 1970; 0 if none had one. */
  trimmedTime = 0;

  /** The secret for hashing tags, which the indexes on disk share. */
  readonly hashKey: HashKey;

  constructor(cold: ColdLog | null = null, hashKey: HashKey = [0, 0]) {
    this.cold = cold;
    this.hashKey = cold?.hashKey ?? hashKey;
  }

  /** The last seq that is not in memory; below `start` if all retained messages are. */
  get coldLength(): number {
    return this.cold === null ? 0 : this.cold.length;
  }

  /** The first retained seq in memory; `length + 1` if there is none. */
  get #memoryStart(): number {
    return Math.max(this.#start, this.coldLength + 1);
  }

  /**
   * Frees the messages in memory, which the cold log has taken over, and continues after its end.
   */
  evict(): void {
    this.#chunks = [];
    this.#textBytes = 0;
    this.#tagBytes = 0;
    this.#length = this.coldLength;
  }

  /**
   * Counts the entries before `seq` as appended, while the records of a sealed segment are
   * replayed. `evict` must follow before the log is read.
   */
  skipTo(seq: number): void {
    this.#length = seq - 1;
  }

  /** The seq of the last message, which is the number of messages including trimmed ones. */
  get length(): number {
    return this.#length;
  }

  /** The seq of the first retained message; `length + 1` if there is none. */
  get start(): number {
    return this.#start;
  }

  /**
   * The size of the retained messages, in memory or not, in bytes, as counted by `measureMessages`.
   */
  get bytes(): number {
    const textBytes = this.#textBytes + (this.cold === null ? 0 : this.cold.textBytes);
    return textBytes + this.tagBytes + END_BYTES * (this.#length + 1 - this.#start);
  }

  /** The part of `bytes` from `seq` (`start..length + 1`) on. Never throws a `DamagedError`. */
  countBytesFrom(seq: number): number {
    const overhead = END_BYTES * (this.#length + 1 - seq);
    if (seq <= this.coldLength)
      return (
        (this.cold as ColdLog).countBytesFrom(seq) + this.#textBytes + this.#tagBytes + overhead
      );
    return (
      this.#textBytesInMemory(seq, this.#length) +
      this.tagBytesInMemory(seq, this.#length) +
      overhead
    );
  }

  /** The part of `bytes` that is due to tags; 0 if no retained message has any. */
  get tagBytes(): number {
    return this.#tagBytes + (this.cold === null ? 0 : this.cold.tagBytes);
  }

  /**
   * The epoch list, ascending by ballot and by first seq. A trimmed log keeps only the part that
   * `startsAfterTrim` selects.
   */
  get epochs(): readonly EpochStart[] {
    return this.#epochs;
  }

  /**
   * The number of truncations. A read that resumes after a pause must start over if this has
   * changed.
   */
  get truncations(): number {
    return this.#truncations.length;
  }

  /**
   * The shortest length that the log was truncated to after its first `truncations` truncations;
   * Infinity if there were no more.
   */
  lowestTruncationSince(truncations: number): number {
    let lowest = Number.POSITIVE_INFINITY;
    for (let i = truncations; i < this.#truncations.length; i += 1) {
      lowest = Math.min(lowest, this.#truncations[i] as number);
    }
    return lowest;
  }

  /** Changes on every truncation and every new ballot, but not on appends. */
  get revision(): number {
    return this.#revision;
  }

  /**
   * Starts an epoch for the entries appended from now on. A previous epoch without entries is
   * dropped.
   */
  beginEpoch(ballot: Ballot): void {
    this.#begin(ballot, this.#length + 1);
  }

  #begin({ epoch, writer }: Ballot, firstSeq: number): void {
    const newest = this.#epochs.at(-1);
    if (newest !== undefined && ballotMatches({ epoch, writer }, newest)) return;
    if (newest?.firstSeq === firstSeq) this.#epochs.pop();
    // With the empty epoch dropped, this ballot may continue the epoch before it.
    const before = this.#epochs.at(-1);
    const continuesPrevious = before !== undefined && ballotMatches({ epoch, writer }, before);
    if (!continuesPrevious) this.#epochs.push({ epoch, firstSeq, writer });
    this.#revision += 1;
  }

  /**
   * Appends messages of one ballot at the next positions, in order. Returns the seq of the first.
   */
  append(messages: PackedMessages, ballot: Ballot): number {
    const first = this.#length + 1;
    this.commit(this.prepare(messages), ballot);
    return first;
  }

  /**
   * The first phase of an append: copies the messages into chunks, for `commit` to make visible.
   * Only this phase can fail (out of memory), and it has no visible effect. Uncommitted messages
   * are overwritten by the next ones.
   */
  prepare(messages: PackedMessages): PreparedMessages {
    const count = messages.ends.length;
    const last = this.#chunks.at(-1);
    let time = this.newestTime;
    const inLast = last === undefined || count === 0 ? 0 : fill(last, messages, 0, time);
    if (inLast > 0) time = newestTimestamp(last as Chunk, (last as Chunk).count + inLast);
    const chunks: Chunk[] = [];
    for (let index = inLast; index < count;) {
      const bytes = (messages.ends[index] as number) - (messages.ends[index - 1] ?? 0);
      const before = chunks.at(-1) ?? this.#chunks.at(-1);
      const isAppendOnly =
        this.cold === null && this.#start === 1 && this.#truncations.length === 0;
      const chunk = newChunk(this.#length + index + 1, bytes, before, isAppendOnly);
      const taken = fill(chunk, messages, index, time);
      chunk.count = taken;
      time = newestTimestamp(chunk, taken);
      chunks.push(chunk);
      index += taken;
    }
    return { count, bytes: messages.bytes.length, inLast, chunks };
  }

  /**
   * The second phase: makes the most recently prepared messages visible. The first is written under
   * `ballot`, and `later` lists the epochs that start after it, possibly including one directly
   * after the last message.
   */
  commit(prepared: PreparedMessages, ballot: Ballot, later = NO_STARTS): void {
    const { count, bytes, inLast, chunks } = prepared;
    if (count > 0) this.#begin(ballot, this.#length + 1);
    if (inLast > 0) {
      const last = this.#chunks.at(-1) as Chunk;
      this.#tagBytes += countTagBytes(last, last.count, last.count + inLast);
      last.count += inLast;
    }
    for (const chunk of chunks) {
      this.#chunks.push(chunk);
      this.#tagBytes += countTagBytes(chunk, 0, chunk.count);
    }
    this.#length += count;
    this.#textBytes += bytes;
    for (const start of later) this.#begin(start, start.firstSeq);
  }

  /**
   * Drops the messages before `start`, which must be at most `length + 1`. Memory is freed in whole
   * chunks. Slices returned earlier remain valid.
   */
  trim(start: number): void {
    if (start <= this.#start) return;
    this.#textBytes -= this.#textBytesInMemory(this.#start, start - 1);
    this.#tagBytes -= this.tagBytesInMemory(this.#start, start - 1);
    this.trimmedTime = this.newestTimeAt(start - 1);
    // The last chunk is always kept, for the next messages.
    this.#chunks.splice(0, this.#findChunkIndex(start));
    this.#epochs = startsAfterTrim(this.#epochs, start);
    this.#start = start;
    this.cold?.trim(start);
  }

  /**
   * The largest start that retains at least `bytes` bytes; the current start if the log is no
   * larger than that.
   */
  startKeeping(bytes: number): number {
    const excess = this.bytes - bytes;
    if (this.cold === null) return this.#skip(this.#start, excess);
    const { seq, rest } = this.cold.blockBeyond(excess, END_BYTES);
    // A damaged block is retained until all of it may be trimmed.
    return unlessDamaged(
      () => this.#skip(seq, rest),
      () => seq,
    );
  }

  /** The seq after the messages from `from` on that fit in `bytes`. */
  #skip(from: number, bytes: number): number {
    let seq = from;
    for (let excess = bytes; excess > 0 && seq <= this.#length;) {
      const chunk = this.chunkOf(seq);
      const last = chunk.firstSeq + chunk.count - 1;
      const size = this.#bytesTo(chunk, seq, last);
      if (size > excess) return this.#firstBeyond(chunk, seq, excess);
      excess -= size;
      seq = last + 1;
    }
    return seq;
  }

  /** The memory used by the messages at `from..to`, which must be in one chunk. */
  #bytesTo(chunk: Chunk, from: number, to: number, overhead = END_BYTES): number {
    const size =
      sizeBefore(chunk, to + 1 - chunk.firstSeq) - sizeBefore(chunk, from - chunk.firstSeq);
    return size + overhead * (to - from + 1);
  }

  /**
   * The first seq in the chunk at which the messages from `from` on exceed `bytes`. Such a seq must
   * exist.
   */
  #firstBeyond(chunk: Chunk, from: number, bytes: number, overhead = END_BYTES): number {
    const last = chunk.firstSeq + chunk.count - 1;
    return firstWhere(from, last, (seq) => this.#bytesTo(chunk, from, seq, overhead) > bytes);
  }

  /** Drops all messages after `length`. Slices returned earlier remain valid. */
  truncate(length: number): void {
    this.prepareTruncation(length)();
  }

  /**
   * Allocates what a truncation needs, without changing the log. The returned function performs the
   * truncation and cannot fail.
   */
  prepareTruncation(length: number): () => void {
    if (length >= this.#length) return () => {};
    const isEmpty = length < this.#memoryStart;
    const chunks = this.#chunks.slice(0, isEmpty ? 0 : this.#findChunkIndex(length) + 1);
    const last = chunks.pop();
    if (last !== undefined) chunks.push(shortened(last, length - last.firstSeq + 1));
    const textBytes = this.#textBytes - this.#textBytesInMemory(length + 1, this.#length);
    const tagBytes = this.#tagBytes - this.tagBytesInMemory(length + 1, this.#length);
    const truncations = [...this.#truncations, length];
    const epochs = this.#epochs.slice(0, countStarts(this.#epochs, length));
    return () => {
      this.#truncations = truncations;
      this.#revision += 1;
      this.#chunks = chunks;
      this.#epochs = epochs;
      this.#length = length;
      this.#textBytes = textBytes;
      this.#tagBytes = tagBytes;
      this.cold?.truncate(length);
    };
  }

  /** Drops all messages and epochs, to hold another log or the same log from a later start. */
  restart({ start, epochs, trimmedTime = 0 }: LogBase = UNTRIMMED_BASE): void {
    // Counts as a truncation to 0: it invalidates every entry that clients have received, even
    // trimmed ones.
    if (this.#length > 0) this.#truncations = [...this.#truncations, 0];
    this.#revision += 1;
    this.#chunks = [];
    this.#textBytes = 0;
    this.#tagBytes = 0;
    this.#start = start;
    this.#length = start - 1;
    this.#epochs = [...epochs];
    this.trimmedTime = trimmedTime;
    this.cold?.restart(start);
  }

  /** The ranges that cannot be read until they are repaired. */
  get damage(): readonly DamagedError[] {
    return this.cold === null ? [] : this.cold.damage();
  }

  /**
   * Throws a `DamagedError` if a part of `from..to` is known to be damaged, or its first block
   * turns out to be. A response can then fail before it has begun.
   */
  requireReadable(from: number, to: number): void {
    if (from > to || from < this.#start || from > this.coldLength) return;
    const damage = this.damage.find((range) => range.from <= to && range.to >= from);
    if (damage !== undefined) throw damage;
    this.chunkOf(from);
  }

  /** The JSON text of the message at `seq` (1..length), without a comma; a view. */
  textAt(seq: number): Uint8Array {
    const chunk = this.chunkOf(seq);
    const start = this.#startIn(chunk, seq);
    return chunk.bytes.subarray(start, (chunk.ends[seq - chunk.firstSeq] as number) - 1);
  }

  /**
   * The newest timestamp of any message, including trimmed ones, in ms since 1970; 0 if none has
   * one.
   */
  get newestTime(): number {
    return this.newestTimeAt(this.#length);
  }

  /** Like `newestTime`, for the messages up to `seq`, which must be at least `start - 1`. */
  newestTimeAt(seq: number): number {
    if (seq < this.#start) return this.trimmedTime;
    if (seq <= this.coldLength) return (this.cold as ColdLog).newestTimeAt(seq);
    const chunk = this.chunkOf(seq);
    return newestTimestamp(chunk, seq - chunk.firstSeq + 1);
  }

  /** The timestamp of the message at `seq` (1..length), in ms since 1970; 0 if it has none. */
  timeAt(seq: number): number {
    const chunk = this.chunkOf(seq);
    return Math.max(0, chunk.times.at(seq - chunk.firstSeq));
  }

  /** A seq in the block that `firstSince` loads; 0 if it loads none. */
  findTimeBlock(time: number): number {
    const { cold, coldLength } = this;
    if (cold === null || coldLength < this.#start) return 0;
    return this.newestTimeAt(coldLength) >= time ? cold.blockSince(time) : 0;
  }

  /** The first seq with a timestamp at or after `time`; `length + 1` if there is none. */
  firstSince(time: number): number {
    let low = this.#memoryStart;
    let high = this.#length + 1;
    if (low > this.#start && this.newestTimeAt(low - 1) >= time) {
      low = (this.cold as ColdLog).blockSince(time);
      const { firstSeq, count } = this.chunkOf(low);
      high = firstSeq + count - 1;
    }
    return firstWhere(low, high, (seq) => {
      const chunk = this.chunkOf(seq);
      return Math.abs(chunk.times.at(seq - chunk.firstSeq)) >= time;
    });
  }

  /**
   * A seq, at most `to`, up to which the messages from `from` on share a timestamp. The next
   * message may have it too.
   */
  sameTimeEnd(from: number, to: number): number {
    const { firstSeq, times, count } = this.chunkOf(from);
    return firstSeq + times.endOf(from - firstSeq, Math.min(to - firstSeq, count - 1));
  }

  /** The tag string of the message at `seq` (1..length). */
  tagsAt(seq: number): string {
    const { tags, firstSeq } = this.chunkOf(seq);
    return tags === null ? '' : tags.at(seq - firstSeq);
  }

  /**
   * The entries around the retained `seq` that a search for `filter` handles in one step. In
   * memory, that is one chunk, or the chunks towards `end` that their indexes rule out.
   */
  findTagSpan(seq: number, filter: TagFilter, end = seq): TagSpan {
    if (seq <= this.coldLength) return (this.cold as ColdLog).findTagSpan(seq, filter);
    const hashes = filter.leadingHashes(this.hashKey);
    const [first, last] = [this.#findChunkIndex(seq), this.#findChunkIndex(end)];
    const direction = Math.sign(last - first);
    const isRuledOut = (index: number) => {
      const { tags, count } = this.#chunks[index] as Chunk;
      return tags === null || tags.lacksAll(hashes, count);
    };
    const mayMatch = !isRuledOut(first);
    let reached = first;
    for (let left = Math.min(Math.abs(last - first), SKIPPED_CHUNKS_MAX); left > 0; left -= 1) {
      if (mayMatch || !isRuledOut(reached + direction)) break;
      reached += direction;
    }
    const { firstSeq: from } = this.#chunks[Math.min(first, reached)] as Chunk;
    const { firstSeq, count } = this.#chunks[Math.max(first, reached)] as Chunk;
    return { from, to: firstSeq + count - 1, mayMatch };
  }

  /** The size of the tags of those messages at `from..to` that are in memory. */
  tagBytesInMemory(from: number, to: number): number {
    let bytes = 0;
    for (let seq = Math.max(from, this.coldLength + 1); seq <= to;) {
      const chunk = this.chunkOf(seq);
      const end = Math.min(to + 1, chunk.firstSeq + chunk.count);
      bytes += countTagBytes(chunk, seq - chunk.firstSeq, end - chunk.firstSeq);
      seq = end;
    }
    return bytes;
  }

  /** The epoch under which the message at `seq` (1..length) was written. */
  epochAt(seq: number): number {
    const start = findEpochStart(this.#epochs, seq);
    if (start === undefined) throw new RangeError(`seq ${seq} is before the log's first message`);
    return start.epoch;
  }

  /**
   * The first seq, at most `to`, at which the log differs from `messages` placed at `from`; null if
   * there is none. Trimmed entries are ignored.
   */
  findDifference(from: number, messages: PackedMessages, to = this.#length): number | null {
    const overlap = Math.min(messages.ends.length, to - from + 1);
    for (let i = Math.max(0, this.#start - from); i < overlap; i += 1) {
      if (!sameBytes(messageText(messages, i), this.textAt(from + i))) return from + i;
      if (!haveSameTags(messages.tags?.[i] ?? '', this.tagsAt(from + i))) return from + i;
    }
    return null;
  }

  /**
   * The last seq of a page that starts at `from` and has at most `bytesMax` bytes with its tags. It
   * always includes `from`, however large, and ends at `to` at the latest.
   */
  pageEnd(from: number, to: number, bytesMax: number): number {
    let seq = from;
    let room = bytesMax;
    while (seq <= to) {
      const chunk = this.chunkOf(seq);
      const last = Math.min(to, chunk.firstSeq + chunk.count - 1);
      const size = this.#bytesTo(chunk, seq, last, 0);
      if (size > room) return Math.max(from, this.#firstBeyond(chunk, seq, room, 0) - 1);
      room -= size;
      seq = last + 1;
    }
    return to;
  }

  /** The bytes of the texts and commas of those messages at `from..to` that are in memory. */
  #textBytesInMemory(from: number, to: number): number {
    const slices = this.slices(Math.max(from, this.coldLength + 1), to);
    return slices.reduce((sum, slice) => sum + slice.length, Math.min(1, slices.length));
  }

  /** The total size of `slices(from, to)`, in bytes. */
  sliceBytes(from: number, to: number): number {
    if (from > to) return 0;
    const coldEnd = Math.min(to, this.coldLength);
    const coldBytes = from > coldEnd ? 0 : (this.cold as ColdLog).countTextBytes(from, coldEnd);
    return coldBytes + this.#textBytesInMemory(from, to) - 1;
  }

  /** The JSON texts at `from..to`, separated by commas, as views; none if `from > to`. */
  slices(from: number, to: number): Uint8Array[] {
    const slices: Uint8Array[] = [];
    for (let seq = from; seq <= to;) {
      const chunk = this.chunkOf(seq);
      const last = Math.min(to, chunk.firstSeq + chunk.count - 1);
      const end = chunk.ends[last - chunk.firstSeq] as number;
      const comma = last === to ? 1 : 0;
      slices.push(chunk.bytes.subarray(this.#startIn(chunk, seq), end - comma));
      seq = last + 1;
    }
    return slices;
  }

  /** The chunk or cold block that has the retained message at `seq`. */
  chunkOf(seq: number): Chunk {
    if (seq <= this.coldLength) return (this.cold as ColdLog).loadBlock(seq).chunk;
    const recent = this.#chunks[this.#recentChunk];
    if (recent !== undefined && seq >= recent.firstSeq && seq < recent.firstSeq + recent.count)
      return recent;
    this.#recentChunk = this.#findChunkIndex(seq);
    return this.#chunks[this.#recentChunk] as Chunk;
  }

  #findChunkIndex(seq: number): number {
    const chunks = this.#chunks;
    return Math.max(
      0,
      firstWhere(0, chunks.length, (i) => (chunks[i] as Chunk).firstSeq > seq) - 1,
    );
  }

  #startIn(chunk: Chunk, seq: number): number {
    return seq === chunk.firstSeq ? 0 : (chunk.ends[seq - chunk.firstSeq - 1] as number);
  }
}

/** The size of the tags of a chunk's messages `start..end - 1`. */
function countTagBytes({ tags }: Chunk, start: number, end: number): number {
  return tags === null ? 0 : tags.sizeBefore(end) - tags.sizeBefore(start);
}
