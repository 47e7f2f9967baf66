/**
 * The log: messages at seq start..length without a gap, in one total order, under the epochs they were
 * written in. THE ORDER RULE: a message's seq is its place in this log, given once by `append`, and
 * a node shows exactly the contiguous prefix it has appended, without what retention has trimmed.
 *
 * Each message is kept once, as its JSON text and a comma, in large chunks off the JavaScript
 * heap. What a reader or a peer gets is a list of slices of those bytes; a message never spans two
 * chunks, so a slice always begins and ends at a message.
 */
import { type Ballot, goesWith } from '../ballot.ts';
import { type Chunk, fill, lastWithin, newChunk, newestIn, shortened } from './chunk.ts';
import { countStarts, type EpochStart, startAt, startsKept } from './epochs.ts';
import { messageText, type PackedMessages, sameBytes } from './messages.ts';

/**
 * Bytes that count for a message beside its JSON text and the comma: where it ends. Its time does not count, so that the
 * limits that people have set mean what they did.
 */
const END_BYTES = 4;

/** Bytes of memory that messages take in a log. */
export function bytesOf({ bytes, ends }: PackedMessages): number {
  return bytes.length + END_BYTES * ends.length;
}

/** Messages that were copied into chunks and are not in the log yet. */
export interface PreparedMessages {
  readonly count: number;
  readonly bytes: number;
  /** How many of them are in the room behind the last chunk's messages. */
  readonly inLast: number;
  /** The chunks of all others. */
  readonly chunks: readonly Chunk[];
}

const NO_STARTS: readonly EpochStart[] = [];

/** Where a log begins: the seq of its first entry, and of those before it the epochs that are still known and the newest time. */
export interface LogBase {
  readonly start: number;
  readonly epochs: readonly EpochStart[];
  readonly trimmedTime?: number;
}

/** Where a log begins that was never trimmed. */
export const LOG_BEGIN: LogBase = { start: 1, epochs: [] };

export class Log {
  #chunks: Chunk[] = [];
  #epochs: EpochStart[] = [];
  #start = 1;
  #length = 0;
  #textBytes = 0;
  /** To which lengths the log was truncated, in order. */
  #cuts: readonly number[] = [];
  #revision = 0;
  /** The newest time of what was trimmed, in ms since 1970; 0 if nothing had one. */
  trimmedTime = 0;

  /** The seq of the last message: how many there were, the trimmed ones included. */
  get length(): number {
    return this.#length;
  }

  /** The seq of the first message that is kept; `length + 1` if none is. */
  get start(): number {
    return this.#start;
  }

  /** Bytes of memory that the messages take: what `bytesOf` says of them together. */
  get bytes(): number {
    return this.#textBytes + END_BYTES * (this.#length + 1 - this.#start);
  }

  /**
   * Under which epochs the log was written, each with its first seq; both ascending. Of a trimmed log those that
   * `startsKept` says.
   */
  get epochs(): readonly EpochStart[] {
    return this.#epochs;
  }

  /** How often the log was truncated. A reader that continues after a pause must begin again if it has changed. */
  get cuts(): number {
    return this.#cuts.length;
  }

  /** The shortest length since truncation number `cuts`; Infinity if there was none since. */
  lowestCutSince(cuts: number): number {
    let lowest = Number.POSITIVE_INFINITY;
    for (let i = cuts; i < this.#cuts.length; i += 1) {
      lowest = Math.min(lowest, this.#cuts[i] as number);
    }
    return lowest;
  }

  /** Changes with every cut and every new ballot, but not with new entries. */
  get revision(): number {
    return this.#revision;
  }

  /** What is appended from now on is written under this ballot; one that wrote nothing is forgotten. */
  beginEpoch(ballot: Ballot): void {
    this.#begin(ballot, this.#length + 1);
  }

  #begin({ epoch, writer }: Ballot, firstSeq: number): void {
    const newest = this.#epochs.at(-1);
    if (newest !== undefined && goesWith({ epoch, writer }, newest)) return;
    if (newest?.firstSeq === firstSeq) this.#epochs.pop();
    // Without the one that wrote nothing, this may be the epoch before it that goes on.
    const before = this.#epochs.at(-1);
    const goesOn = before !== undefined && goesWith({ epoch, writer }, before);
    if (!goesOn) this.#epochs.push({ epoch, firstSeq, writer });
    this.#revision += 1;
  }

  /** Appends messages of one ballot at the next positions, in order. Returns the seq of the first. */
  append(messages: PackedMessages, ballot: Ballot): number {
    const first = this.#length + 1;
    this.commit(this.prepare(messages), ballot);
    return first;
  }

  /**
   * Copies messages to where `commit` will show them. Only this can fail, for want of memory, and it
   * changes nothing that anybody sees; what is not committed is written over by the next messages.
   */
  prepare(messages: PackedMessages): PreparedMessages {
    const count = messages.ends.length;
    const last = this.#chunks.at(-1);
    let time = this.newestTime;
    const inLast = last === undefined || count === 0 ? 0 : fill(last, messages, 0, time);
    if (inLast > 0) time = newestIn(last as Chunk, (last as Chunk).count + inLast);
    const chunks: Chunk[] = [];
    for (let index = inLast; index < count; ) {
      const bytes = (messages.ends[index] as number) - (messages.ends[index - 1] ?? 0);
      const before = chunks.at(-1) ?? this.#chunks.at(-1);
      const isKept = this.#start === 1 && this.#cuts.length === 0;
      const chunk = newChunk(this.#length + index + 1, bytes, before, isKept);
      const taken = fill(chunk, messages, index, time);
      chunk.count = taken;
      time = newestIn(chunk, taken);
      chunks.push(chunk);
      index += taken;
    }
    return { count, bytes: messages.bytes.length, inLast, chunks };
  }

  /**
   * Appends what was prepared last; the first message is written under `ballot`, and `later` are the
   * epochs that begin behind it, one of them perhaps right behind the last message.
   */
  commit(prepared: PreparedMessages, ballot: Ballot, later = NO_STARTS): void {
    const { count, bytes, inLast, chunks } = prepared;
    if (count > 0) this.#begin(ballot, this.#length + 1);
    if (inLast > 0) (this.#chunks.at(-1) as Chunk).count += inLast;
    for (const chunk of chunks) this.#chunks.push(chunk);
    this.#length += count;
    this.#textBytes += bytes;
    for (const start of later) this.#begin(start, start.firstSeq);
  }

  /**
   * Forgets the messages before `start`, which is at most `length + 1`. Their memory is given back by whole chunks;
   * slices that were handed out stay as they are.
   */
  trim(start: number): void {
    if (start <= this.#start) return;
    this.#textBytes -= this.#textBytesOf(this.#start, start - 1);
    this.trimmedTime = this.newestTimeAt(start - 1);
    // The last chunk stays: the next messages go there.
    this.#chunks.splice(0, this.#indexOf(start));
    this.#epochs = startsKept(this.#epochs, start);
    this.#start = start;
  }

  /** The largest start with which at least `bytes` bytes are kept; the present one if there are no more than that. */
  startKeeping(bytes: number): number {
    let seq = this.#start;
    for (let excess = this.bytes - bytes; excess > 0 && seq <= this.#length; ) {
      const chunk = this.#chunkOf(seq);
      const last = chunk.firstSeq + chunk.count - 1;
      const size = this.#bytesTo(chunk, seq, last);
      if (size > excess) return this.#firstBeyond(chunk, seq, excess);
      excess -= size;
      seq = last + 1;
    }
    return seq;
  }

  /** Bytes that the messages at `from..to`, which are in one chunk, take. */
  #bytesTo(chunk: Chunk, from: number, to: number): number {
    const end = chunk.ends[to - chunk.firstSeq] as number;
    return end - this.#startIn(chunk, from) + END_BYTES * (to - from + 1);
  }

  /** The first seq in a chunk with which the messages from `from` on take more than `bytes`; there is one. */
  #firstBeyond(chunk: Chunk, from: number, bytes: number): number {
    let low = from;
    let high = chunk.firstSeq + chunk.count - 1;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.#bytesTo(chunk, from, middle) > bytes) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** Forgets all messages behind `length`. Slices that were handed out stay as they are. */
  truncate(length: number): void {
    this.prepareTruncation(length)();
  }

  /** Allocates what a truncation needs and changes nothing. The function that it returns truncates, and cannot fail. */
  prepareTruncation(length: number): () => void {
    if (length >= this.#length) return () => {};
    const isEmpty = length < this.#start;
    const chunks = this.#chunks.slice(0, isEmpty ? 0 : this.#indexOf(length) + 1);
    const last = chunks.pop();
    if (last !== undefined) chunks.push(shortened(last, length - last.firstSeq + 1));
    const textBytes = this.#textBytes - this.#textBytesOf(length + 1, this.#length);
    const cuts = [...this.#cuts, length];
    const epochs = this.#epochs.slice(0, countStarts(this.#epochs, length));
    return () => {
      this.#cuts = cuts;
      this.#revision += 1;
      this.#chunks = chunks;
      this.#epochs = epochs;
      this.#length = length;
      this.#textBytes = textBytes;
    };
  }

  /** Forgets all messages and epochs: from now on this is another log, or the same from a later start on. */
  restart({ start, epochs, trimmedTime = 0 }: LogBase = LOG_BEGIN): void {
    // Nothing that a reader was told is in the log any more, not even what was trimmed.
    if (this.#length > 0) this.#cuts = [...this.#cuts, 0];
    this.#revision += 1;
    this.#chunks = [];
    this.#textBytes = 0;
    this.#start = start;
    this.#length = start - 1;
    this.#epochs = [...epochs];
    this.trimmedTime = trimmedTime;
  }

  /** The JSON text of the message at `seq` (1..length), without a comma; a view. */
  textAt(seq: number): Uint8Array {
    const chunk = this.#chunkOf(seq);
    const start = this.#startIn(chunk, seq);
    return chunk.bytes.subarray(start, (chunk.ends[seq - chunk.firstSeq] as number) - 1);
  }

  /** The newest time that a message got, in ms since 1970, also if it is trimmed; 0 if none has one. */
  get newestTime(): number {
    return this.newestTimeAt(this.#length);
  }

  /** The same for the messages up to `seq`, which is at least `start - 1`. */
  newestTimeAt(seq: number): number {
    if (seq < this.#start) return this.trimmedTime;
    const chunk = this.#chunkOf(seq);
    return newestIn(chunk, seq - chunk.firstSeq + 1);
  }

  /** The time of the message at `seq` (1..length), in ms since 1970; 0 if it has none. */
  timeAt(seq: number): number {
    const chunk = this.#chunkOf(seq);
    return Math.max(0, chunk.times.at(seq - chunk.firstSeq));
  }

  /** The first seq with this time or a later one; `length + 1` if there is none. */
  firstSince(time: number): number {
    let low = this.#start;
    let high = this.#length + 1;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const chunk = this.#chunkOf(middle);
      if (Math.abs(chunk.times.at(middle - chunk.firstSeq)) >= time) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** A seq up to `to` to which the messages from `from` on have the same time; the next one may have it as well. */
  sameTimeEnd(from: number, to: number): number {
    const { firstSeq, times, count } = this.#chunkOf(from);
    return firstSeq + times.endOf(from - firstSeq, Math.min(to - firstSeq, count - 1));
  }

  /** The epoch under which the message at `seq` (1..length) was written. */
  epochAt(seq: number): number {
    const start = startAt(this.#epochs, seq);
    if (start === undefined) throw new RangeError(`seq ${seq} is before the log's first message`);
    return start.epoch;
  }

  /**
   * The first seq, up to `to`, at which the log holds another message than `messages` from `from` on;
   * null if there is none. What is trimmed does not count.
   */
  differsAt(from: number, messages: PackedMessages, to = this.#length): number | null {
    const overlap = Math.min(messages.ends.length, to - from + 1);
    for (let i = Math.max(0, this.#start - from); i < overlap; i += 1) {
      if (!sameBytes(messageText(messages, i), this.textAt(from + i))) return from + i;
    }
    return null;
  }

  /**
   * The last seq of the page that starts at `from` and has at most `bytesMax` bytes; at least
   * `from` itself, however long, and at most `to`.
   */
  pageEnd(from: number, to: number, bytesMax: number): number {
    let seq = from;
    let room = bytesMax;
    while (seq <= to) {
      const chunk = this.#chunkOf(seq);
      const start = this.#startIn(chunk, seq);
      const last = Math.min(to, chunk.firstSeq + chunk.count - 1);
      const fits = lastWithin(
        chunk.ends,
        seq - chunk.firstSeq,
        last - chunk.firstSeq,
        start + room,
      );
      if (chunk.firstSeq + fits < last) return Math.max(chunk.firstSeq + fits, from);
      room -= (chunk.ends[fits] as number) - start;
      seq = last + 1;
    }
    return to;
  }

  /** Bytes of the texts and commas at `from..to`, which are not none. */
  #textBytesOf(from: number, to: number): number {
    return this.sliceBytes(from, to) + 1;
  }

  /** How many bytes `slices(from, to)` has. */
  sliceBytes(from: number, to: number): number {
    return this.slices(from, to).reduce((sum, slice) => sum + slice.length, 0);
  }

  /** The JSON texts at `from..to`, separated by commas, as views; none if `from > to`. */
  slices(from: number, to: number): Uint8Array[] {
    const slices: Uint8Array[] = [];
    for (let seq = from; seq <= to; ) {
      const chunk = this.#chunkOf(seq);
      const last = Math.min(to, chunk.firstSeq + chunk.count - 1);
      const end = chunk.ends[last - chunk.firstSeq] as number;
      const comma = last === to ? 1 : 0;
      slices.push(chunk.bytes.subarray(this.#startIn(chunk, seq), end - comma));
      seq = last + 1;
    }
    return slices;
  }

  #chunkOf(seq: number): Chunk {
    return this.#chunks[this.#indexOf(seq)] as Chunk;
  }

  #indexOf(seq: number): number {
    let low = 0;
    let high = this.#chunks.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >>> 1;
      if ((this.#chunks[middle] as Chunk).firstSeq <= seq) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  #startIn(chunk: Chunk, seq: number): number {
    return seq === chunk.firstSeq ? 0 : (chunk.ends[seq - chunk.firstSeq - 1] as number);
  }
}
