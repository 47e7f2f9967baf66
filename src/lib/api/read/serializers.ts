/**
 * Serializes a range of the log as a JSON array, as NDJSON, or as server-sent events. Each chunk
 * waits until the client has drained the previous one, so a log of any size needs memory for one
 * chunk only, and other requests run in between.
 */
import type { ServerResponse } from 'node:http';
import type { Log } from '../../core/log/log.ts';
import { endWith, readyForMore } from '../../http/server/request-context.ts';
import { pacedPrefetch } from '../../replication/prefetch.ts';
import type { EventId } from '../../wire/event-id.ts';
import { tagsField } from '../../wire/tags.ts';
import { ENTRIES_CHUNK_BYTES, ENTRIES_CHUNK_MAX, READ_CHUNK_BYTES } from './limits.ts';

/** The entries `from..to`, inclusive; empty if `from > to`. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

/** The bytes before and after the messages of a JSON array. */
const [LIST_START, LIST_END] = [Buffer.from('['), Buffer.from(']\n')];

/** How many bytes `writeList` writes. */
export function listBytes(log: Log, { from, to }: Range): number {
  return LIST_START.length + log.sliceBytes(from, to) + LIST_END.length;
}

/** Writes `["a","b"]` and a newline, and ends the response. */
export async function writeList(res: ServerResponse, log: Log, range: Range): Promise<void> {
  const { from, to } = range;
  const isInMemory = from > log.coldLength;
  if (from > to || (isInMemory && log.pageEnd(from, to, READ_CHUNK_BYTES) >= to)) {
    endWith(res, [LIST_START, ...log.slices(from, to), LIST_END]);
    return;
  }
  const { truncations: cuts } = log;
  const load = pacedPrefetch(log, to);
  res.write(LIST_START);
  for (let seq = from; seq <= to && !res.destroyed; ) {
    const loaded = seq > log.coldLength ? to : await load(seq);
    // The log was truncated, or trimmed past this position. Abort, so that the partial list does
    // not look complete.
    if (log.truncations !== cuts || seq < log.start) {
      res.destroy();
      return;
    }
    const last = log.pageEnd(seq, loaded, READ_CHUNK_BYTES);
    for (const slice of log.slices(seq, last)) res.write(slice);
    if (last < to) res.write(',');
    seq = last + 1;
    await readyForMore(res);
  }
  if (log.truncations !== cuts) res.destroy();
  if (!res.destroyed) res.end(LIST_END);
}

/**
 * Supplies event ids, which selects `text/event-stream` instead of NDJSON. The log's JSON contains
 * no newlines, so each entry is one `data` line.
 */
type IdOf = (seq: number) => EventId;

const [LINE_END, EVENT_END] = [Buffer.from('}\n'), Buffer.from('}\n\n')];

/**
 * Writes entries. Stops early if the log is truncated, because entries already written may no
 * longer be in it, or if the next entry is trimmed.
 * @returns the last seq that was written; `range.from - 1` for none
 */
export async function writeEntries(
  res: ServerResponse,
  log: Log,
  { from, to }: Range,
  idOf?: IdOf,
): Promise<number> {
  const { truncations: cuts } = log;
  let seq = from;
  let loaded = 0;
  const load = pacedPrefetch(log, to);
  while (seq <= to && !res.destroyed && log.truncations === cuts && seq >= log.start) {
    const isCold = seq <= log.coldLength;
    if (isCold && seq > loaded) {
      loaded = await load(seq);
      continue;
    }
    const chunkLimit = Math.min(isCold ? loaded : to, seq + ENTRIES_CHUNK_MAX - 1);
    const last = log.pageEnd(seq, chunkLimit, ENTRIES_CHUNK_BYTES);
    res.cork();
    for (const chunk of encodeEntries(log, { from: seq, to: last }, idOf)) res.write(chunk);
    res.uncork();
    seq = last + 1;
    await readyForMore(res);
  }
  return seq - 1;
}

/** Copies the encoded entries into one buffer. A single large entry stays a view of the log. */
export function encodeEntries(log: Log, { from, to }: Range, idOf?: IdOf): Uint8Array[] {
  const after = idOf === undefined ? LINE_END : EVENT_END;
  const textBytes = log.sliceBytes(from, to);
  const tags: string[] = [];
  let framingBytes = 0;
  for (let seq = from; seq <= to && log.tagBytes > 0; seq += 1) {
    tags.push(tagsField(log.tagsAt(seq)));
    framingBytes += Buffer.byteLength(tags.at(-1) as string);
  }
  if (from === to && textBytes > ENTRIES_CHUNK_BYTES) {
    return [
      new EntryPrefix(log, from, to, idOf).bytes,
      log.textAt(from),
      Buffer.from(tags[0] ?? ''),
      after,
    ];
  }
  const prefixes: EntryPrefix[] = [];
  for (let seq = from; seq <= to; ) {
    const prefix = new EntryPrefix(log, seq, to, idOf);
    prefixes.push(prefix);
    framingBytes += (prefix.last - seq + 1) * (prefix.bytes.length + after.length);
    seq = prefix.last + 1;
  }
  const bytes = Buffer.allocUnsafe(textBytes + framingBytes);
  let length = 0;
  let seq = from;
  const put = (part: Uint8Array) => {
    bytes.set(part, length);
    length += part.length;
  };
  for (const prefix of prefixes) {
    for (; seq <= prefix.last; seq += 1) {
      put(prefix.bytes);
      put(log.textAt(seq));
      if (tags.length > 0) length += bytes.write(tags[seq - from] as string, length);
      put(after);
      prefix.increment();
    }
  }
  return [bytes.subarray(0, length)];
}

/** Encodes entries one by one, which suits those that are far apart. */
export function entryEncoder(log: Log, idOf?: IdOf): (seq: number) => string {
  let [time, middle] = [-1, ''];
  return (seq) => {
    if (log.timeAt(seq) !== time) [time, middle] = [log.timeAt(seq), afterSeq(log, seq)];
    const line = `{"seq":${seq}${middle}${textOf(log, seq)}${tagsField(log.tagsAt(seq))}}\n`;
    return idOf === undefined ? line : `id: ${seq}${idOf(seq).rest}\ndata: ${line}\n`;
  };
}

const utf8 = new TextDecoder();

/** The JSON of the message at `seq`. */
export function textOf(log: Log, seq: number): string {
  return utf8.decode(log.textAt(seq));
}

/**
 * The JSON between an entry's seq and its message, including its RFC 3339 timestamp if it has one.
 */
function afterSeq(log: Log, seq: number): string {
  const time = log.timeAt(seq);
  return time === 0 ? ',"message":' : `,"time":"${new Date(time).toISOString()}","message":`;
}

/** `{"seq":3,"message":"Msg3",...}` in chunks, with `extraFields` appended. */
export function entryJson(log: Log, seq: number, extraFields: object = {}): Uint8Array[] {
  const rest = JSON.stringify(extraFields).slice(1);
  const end = tagsField(log.tagsAt(seq)) + (rest === '}' ? rest : `,${rest}`);
  return [Buffer.from(`{"seq":${seq}${afterSeq(log, seq)}`), log.textAt(seq), Buffer.from(end)];
}

const NINE = 0x39;
const ZERO = 0x30;

/**
 * The bytes before an entry's message. The seq is incremented in place, which is much cheaper than
 * a new string per entry.
 */
class EntryPrefix {
  readonly bytes: Buffer;
  /**
   * The last seq that this prefix can serve. The next one may have another timestamp or id, or one
   * more digit.
   */
  readonly last: number;
  /** The offsets at which each copy of the seq ends. */
  readonly #ends: number[] = [];

  constructor(log: Log, seq: number, to: number, idOf?: IdOf) {
    const id = idOf?.(seq);
    const before = id === undefined ? ['{"seq":'] : ['id: ', `${id.rest}\ndata: {"seq":`];
    const digits = String(seq);
    this.bytes = Buffer.from([...before, afterSeq(log, seq)].join(digits), 'latin1');
    this.last = Math.min(id?.last ?? to, log.sameTimeEnd(seq, to), 10 ** digits.length - 1);
    let end = 0;
    for (const part of before) {
      end += part.length + digits.length;
      this.#ends.push(end);
    }
  }

  /** Advances to the next seq, which must not exceed `last`. */
  increment(): void {
    for (const end of this.#ends) {
      let at = end - 1;
      for (; this.bytes[at] === NINE; at -= 1) this.bytes[at] = ZERO;
      this.bytes[at] = (this.bytes[at] as number) + 1;
    }
  }
}
