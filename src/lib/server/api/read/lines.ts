/**
 * Frames entries as NDJSON lines or as server-sent events. The log's JSON contains no newlines, so
 * an event has one `data` line.
 */
import type { Log } from '../../core/log/log.ts';
import type { EventId } from '../../wire/event-id.ts';
import { formatEntryEnd, formatEntryStart } from './entry-json.ts';
import type { ResponseWriter } from './response-writer.ts';
import type { SeqRange } from './scan.ts';

/** Returns the event id of an entry. Passing it selects events instead of NDJSON. */
export type EventIds = (seq: number) => EventId;

const ID_FIELD = 'id: ';

function formatLineStart(log: Log, seq: number, id: EventId | undefined): string {
  const start = formatEntryStart(log, seq);
  return id === undefined ? start : `${ID_FIELD}${seq}${id.rest}\ndata: ${start}`;
}

function formatLineEnd(tags: string, ids: EventIds | undefined): string {
  return formatEntryEnd(tags) + (ids === undefined ? '\n' : '\n\n');
}

/** Adds one entry of any size. */
export function addLine(writer: ResponseWriter, seq: number, ids?: EventIds): void {
  const { log } = writer;
  writer.addText(formatLineStart(log, seq, ids?.(seq)));
  writer.addMessage(seq);
  writer.addText(formatLineEnd(log.tagsAt(seq), ids));
}

/** A run of entries, copied into one buffer without decoding their messages. */
export function encodeLines(log: Log, { from, to }: SeqRange, ids?: EventIds): Uint8Array {
  let size = log.sliceBytes(from, to);
  const untaggedEnd = Buffer.from(formatLineEnd('', ids));
  /** The line ends of the entries that have tags, by their offset in the run. */
  const taggedEnds: (string | undefined)[] = [];
  let run = { tags: '', end: '', extraBytes: 0 };
  for (let seq = from; seq <= to && log.tagBytes > 0; seq += 1) {
    const tags = log.tagsAt(seq);
    if (tags !== run.tags) {
      const end = formatLineEnd(tags, ids);
      run = { tags, end, extraBytes: Buffer.byteLength(end) - untaggedEnd.length };
    }
    taggedEnds.push(tags === '' ? undefined : run.end);
    size += run.extraBytes;
  }
  const starts: LineStart[] = [];
  for (let seq = from; seq <= to;) {
    const start = new LineStart(log, seq, to, ids?.(seq));
    starts.push(start);
    size += (start.last - seq + 1) * (start.bytes.length + untaggedEnd.length);
    seq = start.last + 1;
  }
  const bytes = Buffer.allocUnsafe(size);
  let length = 0;
  let seq = from;
  const put = (part: Uint8Array) => {
    bytes.set(part, length);
    length += part.length;
  };
  for (const start of starts) {
    for (; seq <= start.last; seq += 1) {
      put(start.bytes);
      put(log.textAt(seq));
      const end = taggedEnds[seq - from];
      if (end === undefined) put(untaggedEnd);
      else length += bytes.write(end, length);
      start.increment();
    }
  }
  return bytes.subarray(0, length);
}

const NINE = 0x39;
const ZERO = 0x30;

/**
 * The bytes before an entry's message. The seq is incremented in place, which is much cheaper than
 * a new string per entry.
 */
class LineStart {
  readonly bytes: Buffer;
  /**
   * The last seq that these bytes can serve. The next entry may have another timestamp, another
   * event id, or one more digit.
   */
  readonly last: number;
  /** The offsets at which each copy of the seq ends. */
  readonly #seqEnds: readonly number[];

  constructor(log: Log, seq: number, to: number, id: EventId | undefined) {
    const text = formatLineStart(log, seq, id);
    const digits = String(seq).length;
    this.bytes = Buffer.from(text, 'latin1');
    this.last = Math.min(id?.last ?? to, log.sameTimeEnd(seq, to), 10 ** digits - 1);
    const endInJson = text.indexOf(',');
    this.#seqEnds = id === undefined ? [endInJson] : [ID_FIELD.length + digits, endInJson];
  }

  /** Advances to the next seq, which must not exceed `last`. */
  increment(): void {
    for (const end of this.#seqEnds) {
      let at = end - 1;
      for (; this.bytes[at] === NINE; at -= 1) this.bytes[at] = ZERO;
      this.bytes[at] = (this.bytes[at] as number) + 1;
    }
  }
}
