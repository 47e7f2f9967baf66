/**
 * The bytes of a stream, and where each append ends. They only grow, so a reader or a snapshot may keep a view of them. A JSON
 * stream has its values as they were sent, each followed by a comma.
 */
import { NO_DATA } from './commands.ts';

/** Bytes that count for an append beside its data. */
export const APPEND_BYTES = 8;

export class Content {
  #bytes: Buffer;
  readonly ends: number[];

  /** Copies the bytes. */
  constructor(bytes: Buffer = NO_DATA, ends: number[] = []) {
    this.#bytes = bytes.length === 0 ? NO_DATA : ownCopy(bytes, bytes.length);
    this.ends = ends;
  }

  get length(): number {
    return this.ends.at(-1) ?? 0;
  }

  /** What counts against the limits. */
  get size(): number {
    return this.length + APPEND_BYTES * this.ends.length;
  }

  append(data: Buffer): void {
    if (data.length === 0) return;
    const { length } = this;
    const end = length + data.length;
    if (end > this.#bytes.length) {
      this.#bytes = ownCopy(this.#bytes, Math.max(end, Math.ceil(1.25 * length) + 64));
    }
    data.copy(this.#bytes, length);
    this.ends.push(end);
  }

  view(from: number, to: number): Buffer {
    return this.#bytes.subarray(from, to);
  }

  /** Whether an append begins or ends here. */
  isBoundary(at: number): boolean {
    return at === 0 || this.ends[this.#countUpTo(at) - 1] === at;
  }

  /** Where a read from this boundary ends: after whole appends of at most `bytesMax` bytes, but at least after one. */
  endFrom(from: number, bytesMax: number): number {
    const count = Math.max(this.#countUpTo(from + bytesMax), this.#countUpTo(from) + 1);
    return this.ends[count - 1] ?? from;
  }

  /** Where the first `count` bytes, or JSON values, of the append at this boundary end; null if it has fewer. */
  within(from: number, count: number, isJson: boolean): number | null {
    const end = this.endFrom(from, 0);
    if (!isJson || count === 0) return from + count <= end ? from + count : null;
    let [depth, isInText, left] = [0, false, count];
    for (let at = from; at < end; at += 1) {
      const sign = String.fromCharCode(this.#bytes[at] as number);
      if (sign === '\\') at += 1;
      else if (sign === '"') isInText = !isInText;
      else if (isInText) continue;
      else if (sign === '[' || sign === '{') depth += 1;
      else if (sign === ']' || sign === '}') depth -= 1;
      else if (sign === ',' && depth === 0 && --left === 0) return at + 1;
    }
    return null;
  }

  /** A copy of the first bytes, at whose end an append ends. */
  prefix(length: number): Content {
    const ends = this.ends.slice(0, this.#countUpTo(length - 1));
    if (length > 0) ends.push(length);
    return new Content(this.view(0, length), ends);
  }

  /** How many appends end here or before. */
  #countUpTo(at: number): number {
    let [low, high] = [0, this.ends.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.ends[middle] as number) <= at) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** Not from Node's pool of small buffers, of which one survivor would keep all alive. */
function ownCopy(bytes: Buffer, size: number): Buffer {
  const copy = Buffer.allocUnsafeSlow(size);
  bytes.copy(copy);
  return copy;
}
