/**
 * Encodes records into one contiguous buffer, so that each journal call makes a single write
 * however many entries it has. The buffer is reused, because this is the hot path of every append.
 */
import type { EntryKeys } from '../core/keys/idempotency.ts';
import { expandTimes, type PackedMessages } from '../core/log/messages.ts';
import { crc32 } from './crc32.ts';
import {
  CRC_HEAD,
  CRC_SUFFIX_LENGTH,
  CRC_TAIL,
  EMPTY_WRITER,
  type MetaRecord,
  NO_WRITER,
} from './record.ts';

const INITIAL_BYTES = 64 * 1024;
/** A larger buffer is released after use. */
const RETAINED_BYTES_MAX = 4 * 1024 * 1024;
/** Up to this length a loop copies faster than `set`. */
const LOOP_BYTES_MAX = 48;
const HEX_DIGITS = new TextEncoder().encode('0123456789abcdef');
/** The maximum number of digits of a number below 2^31. */
const DIGITS_MAX = 10;
const utf8 = new TextEncoder();

export class RecordBuffer {
  #bytes = new Uint8Array(INITIAL_BYTES);
  #end = 0;
  /** The timestamp in effect for the next entry: 0 at the start of a segment, null if unknown. */
  time: number | null = null;
  /** For the segment's layout: the seq and offset of each append, and the other records. */
  readonly appendStarts: number[] = [];
  readonly metaRecords: MetaRecord[] = [];

  /** All records since `clear`, as a view that is valid until the buffer is next modified. */
  get bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.#end);
  }

  get length(): number {
    return this.#end;
  }

  clear(): void {
    this.#end = 0;
    this.appendStarts.length = 0;
    this.metaRecords.length = 0;
    if (this.#bytes.length > RETAINED_BYTES_MAX) this.#bytes = new Uint8Array(INITIAL_BYTES);
  }

  /** Adds a time record for the following entries, unless that timestamp is already in effect. */
  addTime(time: number): void {
    if (time !== this.time) this.add({ time });
    this.time = time;
  }

  /**
   * Adds the entries of one journal append. Consecutive entries with the same key are linked with
   * `more`.
   */
  addEntries(firstSeq: number, messages: PackedMessages, epoch: number, keys: EntryKeys): void {
    const { bytes, ends } = messages;
    const times = expandTimes(messages);
    let nextKey = 0;
    let start = 0;
    let isInside = false;
    for (let i = 0; i < ends.length; i += 1) {
      const seq = firstSeq + i;
      if (!isInside) {
        this.addTime(times[i] as number);
        this.appendStarts.push(seq, this.#end);
      }
      const end = ends[i] as number;
      const keyed = keys[nextKey];
      const key = keyed?.[0] === seq ? keyed[1] : null;
      if (key !== null) nextKey += 1;
      const next = keys[nextKey];
      const more = key !== null && next?.[0] === seq + 1 && next[1] === key;
      this.addEntry({ seq, epoch, key, more, tags: messages.tags?.[i] }, bytes, start, end - 1);
      isInside = more;
      start = end;
    }
  }

  /** Adds an entry whose message is the JSON text at `start..end - 1` of `source`. */
  addEntry(
    entry: {
      seq: number;
      epoch: number;
      key: string | null;
      more: boolean;
      tags?: string | undefined;
    },
    source: Uint8Array,
    start: number,
    end: number,
  ): void {
    const { seq, epoch, key, more, tags } = entry;
    const first = this.#end;
    this.#addText('{"seq":');
    this.#addNumber(seq);
    this.#addText(',"epoch":');
    this.#addNumber(epoch);
    if (key !== null) this.#addText(`,"key":${JSON.stringify(key)}${more ? ',"more":true' : ''}`);
    // A concatenation would cost more than the additional calls.
    if (tags) {
      this.#addText(',"tags":"');
      this.#addText(tags);
    }
    this.#addText(tags ? '","message":' : ',"message":');
    this.#addBytes(source, start, end);
    this.#addChecksum(first);
  }

  /** Adds a metadata record. */
  add(record: MetaRecord): void {
    this.metaRecords.push(record);
    const first = this.#end;
    this.#addText(JSON.stringify(record).replaceAll(EMPTY_WRITER, NO_WRITER).slice(0, -1));
    this.#addChecksum(first);
  }

  #addText(text: string): void {
    this.#ensureCapacity(text.length);
    const bytes = this.#bytes;
    let end = this.#end;
    for (let i = 0; i < text.length; i += 1) {
      const code = text.charCodeAt(i);
      if (code > 0x7f) {
        const encoded = utf8.encode(text);
        this.#addBytes(encoded, 0, encoded.length);
        return;
      }
      bytes[end] = code;
      end += 1;
    }
    this.#end = end;
  }

  #addNumber(value: number): void {
    if (value > 0x7fffffff) {
      this.#addText(String(value));
      return;
    }
    this.#ensureCapacity(DIGITS_MAX);
    let digits = 1;
    for (let limit = 10; value >= limit; limit *= 10) digits += 1;
    let rest = value;
    for (let at = this.#end + digits - 1; at >= this.#end; at -= 1) {
      this.#bytes[at] = 0x30 + (rest % 10);
      rest = (rest / 10) | 0;
    }
    this.#end += digits;
  }

  #addBytes(source: Uint8Array, start: number, end: number): void {
    const count = end - start;
    this.#ensureCapacity(count);
    const bytes = this.#bytes;
    const at = this.#end;
    if (count > LOOP_BYTES_MAX) bytes.set(source.subarray(start, end), at);
    else for (let i = 0; i < count; i += 1) bytes[at + i] = source[start + i] as number;
    this.#end = at + count;
  }

  /** Ends the record that starts at offset `first` with its checksum and a newline. */
  #addChecksum(first: number): void {
    this.#ensureCapacity(CRC_SUFFIX_LENGTH + 1);
    const sum = crc32(this.#bytes, first, this.#end);
    this.#addText(CRC_HEAD);
    for (let shift = 28; shift >= 0; shift -= 4) {
      this.#bytes[this.#end] = HEX_DIGITS[(sum >>> shift) & 15] as number;
      this.#end += 1;
    }
    this.#addText(CRC_TAIL);
    this.#bytes[this.#end] = 0x0a;
    this.#end += 1;
  }

  #ensureCapacity(count: number): void {
    if (this.#end + count <= this.#bytes.length) return;
    const grown = new Uint8Array(Math.max(this.#bytes.length * 2, this.#end + count));
    grown.set(this.#bytes.subarray(0, this.#end));
    this.#bytes = grown;
  }
}
