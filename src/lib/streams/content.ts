/**
 * A stream's bytes, and the end offset of each append. The content is append-only, so readers and
 * snapshots can keep views of it. A JSON stream stores its values as they were sent, each followed
 * by a comma.
 */
import { firstWhere } from '../server/core/binary-search.ts';
import { NO_DATA } from './commands.ts';

/** The overhead charged per append, in addition to its data. */
export const APPEND_BYTES = 8;

const BACKSLASH = 0x5c; // \
const QUOTE = 0x22; // "
const COMMA = 0x2c; // ,
const OPEN_ARRAY = 0x5b; // [
const CLOSE_ARRAY = 0x5d; // ]
const OPEN_OBJECT = 0x7b; // {
const CLOSE_OBJECT = 0x7d; // }

export class Content {
  #bytes: Buffer;
  readonly ends: number[];

  /** Copies the bytes. */
  constructor(bytes: Buffer = NO_DATA, ends: number[] = []) {
    this.#bytes = bytes.length === 0 ? NO_DATA : unpooledCopy(bytes, bytes.length);
    this.ends = ends;
  }

  get length(): number {
    return this.ends.at(-1) ?? 0;
  }

  /** The size charged against the limits. */
  get size(): number {
    return this.length + APPEND_BYTES * this.ends.length;
  }

  append(data: Buffer): void {
    if (data.length === 0) return;
    const { length } = this;
    const end = length + data.length;
    if (end > this.#bytes.length) {
      this.#bytes = unpooledCopy(this.#bytes, Math.max(end, Math.ceil(1.25 * length) + 64));
    }
    data.copy(this.#bytes, length);
    this.ends.push(end);
  }

  view(from: number, to: number): Buffer {
    return this.#bytes.subarray(from, to);
  }

  /** Whether offset `at` is the boundary of an append. */
  isBoundary(at: number): boolean {
    return at === 0 || this.ends[this.#countUpTo(at) - 1] === at;
  }

  /**
   * The end of a read from boundary `from`: as many whole appends as fit in `bytesMax`, but at
   * least one.
   */
  endFrom(from: number, bytesMax: number): number {
    const count = Math.max(this.#countUpTo(from + bytesMax), this.#countUpTo(from) + 1);
    return this.ends[count - 1] ?? from;
  }

  /**
   * The offset after the first `count` bytes or JSON values of the append at `from`; null if the
   * append has fewer.
   */
  within(from: number, count: number, isJson: boolean): number | null {
    const end = this.endFrom(from, 0);
    if (!isJson || count === 0) return from + count <= end ? from + count : null;
    const bytes = this.#bytes;
    let depth = 0;
    let isInString = false;
    let left = count;
    for (let at = from; at < end; at += 1) {
      const byte = bytes[at];
      if (byte === BACKSLASH) at += 1;
      else if (byte === QUOTE) isInString = !isInString;
      else if (isInString) continue;
      else if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) depth += 1;
      else if (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) depth -= 1;
      else if (byte === COMMA && depth === 0 && --left === 0) return at + 1;
    }
    return null;
  }

  /** The `size` of `prefix(length)`, without the copy. */
  prefixSize(length: number): number {
    return length === 0 ? 0 : length + APPEND_BYTES * (this.#countUpTo(length - 1) + 1);
  }

  /** Copies the first `length` bytes. The last append of the copy ends at `length`. */
  prefix(length: number): Content {
    const ends = this.ends.slice(0, this.#countUpTo(length - 1));
    if (length > 0) ends.push(length);
    return new Content(this.view(0, length), ends);
  }

  /** The number of appends that end at or before `at`. */
  #countUpTo(at: number): number {
    return firstWhere(0, this.ends.length, (i) => (this.ends[i] as number) > at);
  }
}

/** Avoids Node's buffer pool, where one surviving buffer keeps a whole slab alive. */
function unpooledCopy(bytes: Buffer, size: number): Buffer {
  const copy = Buffer.allocUnsafeSlow(size);
  bytes.copy(copy);
  return copy;
}
