/**
 * The sinks that turn a scan's runs into chunks. Without a filter, runs are long, and each becomes
 * one chunk. Matches are far apart, so a chunk collects many of them.
 */
import { responseAllowance } from '../../http/memory-budget.ts';
import {
  COPIED_CHUNK_BYTES,
  ENTRIES_CHUNK_BYTES,
  ENTRIES_CHUNK_MAX,
  ENTRY_OVERHEAD_BYTES,
  READ_CHUNK_BYTES,
} from './limits.ts';
import { addLine, type EventIds, encodeLines } from './lines.ts';
import type { ResponseWriter } from './response-writer.ts';
import type { Encoder } from './scan.ts';

/** The text before the messages of a JSON list. */
export const LIST_START = '[';
/** The text after them. */
export const LIST_END = ']\n';

/** Encodes the messages of an unfiltered JSON list as views of the log. One run fills it. */
export class ListEncoder implements Encoder {
  readonly writer: ResponseWriter;
  readonly #end: number;

  /** @param end the last seq of the list, which no comma follows */
  constructor(writer: ResponseWriter, end: number) {
    this.writer = writer;
    this.#end = end;
  }

  get isFull(): boolean {
    return !this.writer.isEmpty;
  }

  add(from: number, to: number): number {
    const { writer } = this;
    const { log } = writer;
    const bytesMax = from > log.coldLength ? READ_CHUNK_BYTES : COPIED_CHUNK_BYTES;
    const last = log.pageEnd(from, to, Math.min(bytesMax, responseAllowance()));
    if (last === from) writer.addMessage(from);
    else for (const slice of log.slices(from, last)) writer.addView(slice);
    if (last < this.#end) writer.addText(',');
    return last;
  }
}

/** Encodes unfiltered entries as NDJSON or, with `ids`, as events. One run fills it. */
export class LineEncoder implements Encoder {
  readonly writer: ResponseWriter;
  readonly #ids: EventIds | undefined;

  constructor(writer: ResponseWriter, ids?: EventIds) {
    this.writer = writer;
    this.#ids = ids;
  }

  get isFull(): boolean {
    return !this.writer.isEmpty;
  }

  add(from: number, to: number): number {
    const { writer } = this;
    const { log } = writer;
    const allowance = responseAllowance();
    const bytesMax = Math.min(ENTRIES_CHUNK_BYTES, allowance);
    const countMax = Math.min(ENTRIES_CHUNK_MAX, Math.floor(allowance / ENTRY_OVERHEAD_BYTES));
    const last = log.pageEnd(from, Math.min(to, from + countMax - 1), bytesMax);
    if (last === from && log.textAt(from).length > bytesMax) addLine(writer, from, this.#ids);
    else writer.addBytes(encodeLines(log, { from, to: last }, this.#ids));
    return last;
  }
}

/** Adds the entry at a seq to a writer. */
export type AddMatch = (writer: ResponseWriter, seq: number) => void;

/** Encodes the matches of a filter. */
export class MatchEncoder implements Encoder {
  readonly writer: ResponseWriter;
  readonly #addMatch: AddMatch;
  readonly #bytesMax: number;

  constructor(writer: ResponseWriter, addMatch: AddMatch, bytesMax = ENTRIES_CHUNK_BYTES) {
    this.writer = writer;
    this.#addMatch = addMatch;
    this.#bytesMax = bytesMax;
  }

  get isFull(): boolean {
    return this.writer.isFull(this.#bytesMax);
  }

  add(seq: number): number {
    this.#addMatch(this.writer, seq);
    return seq;
  }
}

/** Returns the format of one filtered JSON list: each message but the first follows a comma. */
export function createListFormat(): AddMatch {
  let count = 0;
  return (writer, seq) => {
    if (count++ > 0) writer.addText(',');
    writer.addMessage(seq);
  };
}
