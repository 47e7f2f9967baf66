/**
 * The sinks that turn a scan's runs into chunks. Without a filter, runs are long, and each becomes
 * one chunk of bytes. Matches are far apart, so a chunk collects many of them in a string.
 */
import type { Log } from '../../core/log/log.ts';
import { decodeMessage } from './entry-json.ts';
import { ENTRIES_CHUNK_BYTES, ENTRIES_CHUNK_MAX, READ_CHUNK_BYTES } from './limits.ts';
import { type EventIds, encodeLines } from './lines.ts';
import type { Encoder, ResponseChunk } from './scan.ts';

/** The text before the messages of a JSON list. */
export const LIST_START = '[';
/** The text after them. */
export const LIST_END = ']\n';

const EMPTY: ResponseChunk = [];

/** An encoder that is full after one run. */
abstract class RunEncoder implements Encoder {
  abstract readonly bytesMax: number;
  protected chunk = EMPTY;

  get isFull(): boolean {
    return this.chunk.length > 0;
  }

  abstract add(from: number, to: number): number;

  takeChunk(): ResponseChunk {
    const { chunk } = this;
    this.chunk = EMPTY;
    return chunk;
  }
}

/** Encodes the messages of an unfiltered JSON list as views of the log. */
export class ListEncoder extends RunEncoder {
  readonly bytesMax = READ_CHUNK_BYTES;
  readonly #log: Log;
  readonly #end: number;

  /** @param end the last seq of the list, which no comma follows */
  constructor(log: Log, end: number) {
    super();
    this.#log = log;
    this.#end = end;
  }

  add(from: number, to: number): number {
    const last = this.#log.pageEnd(from, to, this.bytesMax);
    const slices = this.#log.slices(from, last);
    this.chunk = last < this.#end ? [...slices, ','] : slices;
    return last;
  }
}

/** Encodes unfiltered entries as NDJSON or, with `ids`, as events. */
export class LineEncoder extends RunEncoder {
  readonly bytesMax = ENTRIES_CHUNK_BYTES;
  readonly #log: Log;
  readonly #ids: EventIds | undefined;

  constructor(log: Log, ids?: EventIds) {
    super();
    this.#log = log;
    this.#ids = ids;
  }

  add(from: number, to: number): number {
    const last = this.#log.pageEnd(from, Math.min(to, from + ENTRIES_CHUNK_MAX - 1), this.bytesMax);
    this.chunk = encodeLines(this.#log, { from, to: last }, this.#ids);
    return last;
  }
}

/** Formats the entry at a seq. */
export type FormatMatch = (seq: number) => string;

/** Encodes the matches of a filter. It counts UTF-16 code units as bytes. */
export class MatchEncoder implements Encoder {
  readonly bytesMax: number;
  readonly #format: FormatMatch;
  #text = '';

  constructor(format: FormatMatch, bytesMax = ENTRIES_CHUNK_BYTES) {
    this.#format = format;
    this.bytesMax = bytesMax;
  }

  get isFull(): boolean {
    return this.#text.length >= this.bytesMax;
  }

  add(seq: number): number {
    this.#text += this.#format(seq);
    return seq;
  }

  takeChunk(): readonly string[] {
    const text = this.#text;
    this.#text = '';
    return text === '' ? [] : [text];
  }
}

/** Returns the format of one filtered JSON list: each message but the first follows a comma. */
export function createListFormat(log: Log): FormatMatch {
  let count = 0;
  return (seq) => (count++ === 0 ? '' : ',') + decodeMessage(log, seq);
}
