/**
 * An upper bound of the bytes that encoding adds to a snapshot of the streams. A part of a snapshot
 * is stored as escaped text, or in base64 if that is smaller or the part is not UTF-8.
 */
import { isUtf8 } from 'node:buffer';
import { type Append, type Create, EXPANSION, PART_BYTES, storedBytes } from './commands.ts';
import type { Stream } from './stream.ts';

/** By byte value: the bytes that JSON adds to escape it. */
const ESCAPE_BYTES = Uint8Array.from({ length: 256 }, (_, byte) =>
  byte < 0x80 ? storedBytes(String.fromCharCode(byte)) - '"x"'.length : 0,
);
const BINARY = Number.POSITIVE_INFINITY;

interface Share {
  /** The bytes that escaping adds to the stream, or `BINARY`. */
  readonly escapes: number;
  readonly bytes: number;
}

const NO_SHARE: Share = { escapes: 0, bytes: 0 };

export class EncodingOverhead {
  bytes = 0;
  readonly #shares = new Map<Stream | undefined, Share>();

  /** Counts a new stream, or one that has become a tombstone. */
  measure(stream: Stream): void {
    const { content, producers, ...fields } = stream;
    const stored = storedBytes(JSON.stringify([fields, [...producers]]));
    const uncharged = Math.max(0, stored - (stream.size - content.size));
    this.#set(stream, uncharged + countEscapes(content.view(0, content.length)));
  }

  /** @param texts the producer id and the `Stream-Seq`, as far as the append has added them */
  addAppend(stream: Stream, data: Buffer, texts: string): void {
    // The snapshot has these in JSON, which is escaped again.
    const inTexts = texts === '' ? 0 : storedBytes(JSON.stringify(texts)) - texts.length - 6;
    this.#set(stream, this.#find(stream).escapes + inTexts + countEscapes(data));
  }

  remove(stream: Stream): void {
    this.bytes -= this.#find(stream).bytes;
    this.#shares.delete(stream);
  }

  /**
   * How much a write would add to `bytes`.
   * @param stream the stream that it appends to or forks, if any
   */
  estimateGrowth(command: Create | Append, data: Buffer, stream: Stream | undefined): number {
    const { escapes, bytes } = this.#find(stream);
    const size = (stream?.size ?? 0) + data.length;
    if (command.op === 'append') return capOverhead(escapes + countEscapes(data), size) - bytes;
    // A fork within an append may split a character.
    return capOverhead(command.fork?.sub ? BINARY : escapes + countEscapes(data), size);
  }

  #find(stream: Stream | undefined): Share {
    return this.#shares.get(stream) ?? NO_SHARE;
  }

  #set(stream: Stream, escapes: number): void {
    const bytes = capOverhead(escapes, stream.size);
    this.bytes += bytes - this.#find(stream).bytes;
    this.#shares.set(stream, { escapes, bytes });
  }
}

/** At worst the stream is stored in base64, together with the parts in which it begins and ends. */
function capOverhead(escapes: number, size: number): number {
  return Math.min(escapes, Math.ceil((EXPANSION - 1) * (size + 2 * PART_BYTES)));
}

function countEscapes(data: Buffer): number {
  if (!isUtf8(data)) return BINARY;
  let count = 0;
  for (let at = 0; at < data.length; at += 1) count += ESCAPE_BYTES[data[at] as number] as number;
  return count;
}
