/**
 * Decodes a block of a sealed segment into a chunk and its keys. The caller has verified the
 * block's checksum, and its lines were validated when they were indexed, so this only finds fields.
 */

import type { KeyVisitor } from '../../core/keys/idempotency.ts';
import { type Chunk, sizeBefore } from '../../core/log/chunk.ts';
import { ChunkTimes } from '../../core/log/chunk-times.ts';
import type { ColdBlock } from '../../core/log/cold-log.ts';
import { ChunkTags } from '../../core/tags/chunk-tags.ts';
import { CRC_SUFFIX_LENGTH } from '../record.ts';

/** Which entries of a block are needed, and the timestamps that apply at the first. */
export interface BlockStart {
  readonly firstSeq: number;
  readonly lastSeq: number;
  /** The timestamp of the first entry; 0 for none. */
  readonly time: number;
  /** The newest timestamp of all earlier entries. */
  readonly timeBefore: number;
}

const NEWLINE = 0x0a;
const QUOTE = 0x22;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;
/** The character `0`. */
const ZERO = 0x30;
/** The character `9`. */
const NINE = 0x39;

// One or two letters of a field's name are enough to recognize the field.

/** The first letter of `seq` and `start`. */
const S = 0x73;
/** The second letter of `seq`. */
const E = 0x65;
/** The first letter of `key`. */
const K = 0x6b;
/** The second letter of `more`, which distinguishes it from `message` and `tags`. */
const O = 0x6f;
/** The first letter of `time` and `tags`. */
const T = 0x74;

/** Collects the keys of one block at a time. */
let keyScratch = new Uint8Array(0);

export class DecodedBlock implements ColdBlock {
  readonly chunk: Chunk;
  /** The keys of all entries, without separators, and the offset after each entry's key. */
  readonly #keys: Uint8Array;
  readonly #keyEnds: Uint32Array;

  /**
   * Overwrites `raw`: moving the texts within it is faster than copying each of them out.
   * @param mayKeepRaw whether the caller does not reuse the memory of `raw`
   */
  constructor(
    raw: Buffer,
    { firstSeq, lastSeq, time: firstTime, timeBefore }: BlockStart,
    mayKeepRaw = false,
  ) {
    const count = lastSeq - firstSeq + 1;
    const ends = new Uint32Array(count);
    const keyEnds = new Uint32Array(count);
    const times = new ChunkTimes();
    if (keyScratch.length < raw.length) keyScratch = new Uint8Array(raw.length);
    const keys = keyScratch;
    const rawWords = new DataView(raw.buffer, raw.byteOffset, raw.length);
    const keyWords = new DataView(keys.buffer);
    let tags: ChunkTags | null = null;
    let index = 0;
    let textEnd = 0;
    let keyEnd = 0;
    let newest = timeBefore;
    /** The timestamp from the next entry on; null if it is unchanged. */
    let time: number | null = firstTime;
    for (let line = 0, end = 0; index < count; line = end + 1) {
      end = raw.indexOf(NEWLINE, line);
      if (end < 0) throw new RangeError(`the block ends before seq ${firstSeq + index}`);
      if (raw[line + 2] === T && index > 0) time = readInteger(raw, line + '{"time":'.length);
      if (raw[line + 2] !== S || raw[line + 3] !== E) continue;
      // The block may begin with entries that were trimmed before it was indexed.
      if (index === 0 && readInteger(raw, line + '{"seq":'.length) < firstSeq) continue;
      let at = digitsEnd(raw, digitsEnd(raw, line + '{"seq":'.length) + ',"epoch":'.length);
      if (raw[at + 2] === K) {
        at += ',"key":"'.length;
        for (
          let word = rawWords.getInt32(at, true);
          isPlainWord(word);
          word = rawWords.getInt32(at, true)
        ) {
          keyWords.setInt32(keyEnd, word, true);
          keyEnd += 4;
          at += 4;
        }
        for (; raw[at] !== QUOTE; at += 1) {
          if (raw[at] === BACKSLASH) at += 1;
          keys[keyEnd++] = raw[at] as number;
        }
        at += raw[at + 4] === O ? '","more":true'.length : 1;
      }
      if (raw[at + 2] === T) {
        const tagsStart = at + ',"tags":"'.length;
        for (at = tagsStart; raw[at] !== QUOTE;) at += 1;
        tags ??= new ChunkTags();
        tags.addBytes(index, raw, tagsStart, at);
        at += 1;
      }
      const textStart = at + ',"message":'.length;
      raw.copyWithin(textEnd, textStart, end - CRC_SUFFIX_LENGTH);
      textEnd += end - CRC_SUFFIX_LENGTH - textStart;
      raw[textEnd++] = COMMA;
      if (time !== null) {
        newest = time || newest;
        times.set(index, time || -newest);
        time = null;
      }
      ends[index] = textEnd;
      keyEnds[index++] = keyEnd;
    }
    const texts = new Uint8Array(raw.buffer, raw.byteOffset, textEnd);
    const keepsRaw = mayKeepRaw && textEnd >= KEPT_SHARE_MIN * raw.buffer.byteLength;
    this.chunk = {
      firstSeq,
      bytes: keepsRaw ? texts : texts.slice(),
      ends,
      times,
      tags,
      count,
    };
    this.#keys = keys.slice(0, keyEnd);
    this.#keyEnds = keyEnds;
    if (keys.length > SCRATCH_BYTES_MAX) keyScratch = new Uint8Array(0);
  }

  /** The memory that the block uses, roughly. */
  get bytes(): number {
    const { count } = this.chunk;
    return sizeBefore(this.chunk, count) + this.#keys.length + ENTRY_BYTES * count;
  }

  forEachKey(visit: KeyVisitor): void {
    const { firstSeq, count } = this.chunk;
    const ends = this.#keyEnds;
    for (let first = 0, start = 0; first < count;) {
      const end = ends[first] as number;
      let last = first;
      while (end > start && last + 1 < count && this.#repeatsKey(last + 1, start, end)) last += 1;
      if (end > start) visit(firstSeq + first, firstSeq + last, this.#keys, start, end);
      start = ends[last] as number;
      first = last + 1;
    }
  }

  /** Whether the entry at `index` has the key at `start..end - 1`. */
  #repeatsKey(index: number, start: number, end: number): boolean {
    const shift = (this.#keyEnds[index] as number) - end;
    if (this.#keyEnds[index - 1] !== start + shift) return false;
    for (let at = end - 1; at >= start; at -= 1) {
      if (this.#keys[at] !== this.#keys[at + shift]) return false;
    }
    return true;
  }
}

/** Two offsets and, at worst, a timestamp. */
const ENTRY_BYTES = 20;
/** Texts that fill this share of their buffer stay in it, because a copy would save little memory. */
const KEPT_SHARE_MIN = 0.9;
const SCRATCH_BYTES_MAX = 1024 * 1024;

/** Whether none of four ASCII bytes is a quote or a backslash. */
function isPlainWord(word: number): boolean {
  const quotes = word ^ 0x22222222;
  const slashes = word ^ 0x5c5c5c5c;
  return (
    ((((quotes - 0x01010101) & ~quotes) | ((slashes - 0x01010101) & ~slashes)) & 0x80808080) === 0
  );
}

function digitsEnd(bytes: Uint8Array, start: number): number {
  let end = start;
  while ((bytes[end] as number) >= ZERO && (bytes[end] as number) <= NINE) end += 1;
  return end;
}

function readInteger(bytes: Uint8Array, start: number): number {
  let value = 0;
  for (let at = start, end = digitsEnd(bytes, start); at < end; at += 1)
    value = 10 * value + ((bytes[at] as number) - ZERO);
  return value;
}
