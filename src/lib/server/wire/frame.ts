/**
 * The wire format of a frame: one JSON line. It is encoded directly from the log's bytes, and
 * decoded into views of the line. As for the body of an append, decoding has a fast path and a full
 * parse.
 */

import { isIdempotencyKey } from '../../protocol/appends/key-rules.ts';
import {
  FRAME_JOINED_BYTES_MAX,
  FRAME_MESSAGES_ACCEPTED_MAX,
  JSON_CONTAINERS_MAX,
} from '../../protocol/limits.ts';
import type { TableUpdate } from '../consumers/table/table.ts';
import { EPOCH_MAX, isEpoch } from '../core/ballot.ts';
import type { EntryKeys } from '../core/keys/idempotency.ts';
import { isTime, type PackedMessages, packMessages, type TimeRun } from '../core/log/messages.ts';
import type { EntryTrace, Frame, OutgoingFrame } from '../core/rpc.ts';
import { parsePosition } from '../http/inbound/query.ts';
import { parseTrace } from '../http/trace.ts';
import { parseTableUpdate } from './consumer-table.ts';
import {
  badRequest,
  type Fields,
  isCount,
  isPeerName,
  isSeq,
  isWithin,
  isWriter,
  parsePeerJson,
  requireObject,
} from './fields.ts';
import { epochsJson, parseEpochs } from './frame-epochs.ts';
import { encodeKeys, type FoundKeys, findKeys, KEYS_START } from './frame-keys.ts';
import { findMessages } from './json-fast-path.ts';
import { isWithinJsonLimits } from './json-limits.ts';
import { decodeTable, ESCAPED_JSON, encodeTable } from './table-bytes.ts';
import { parseFrameTags } from './tags.ts';

const COMMA = 0x2c; // ,
const OPEN_OBJECT = 0x7b; // {
const CLOSE_OBJECT = 0x7d; // }
const TABLE_START = Buffer.from(',"consumers":"');
const QUOTE = Buffer.from('"');
/** How a frame without messages ends. Only such a frame has a consumer table. */
const EMPTY_END = Buffer.from(',"messages":[]}');
const KEYS_RULE = "a frame's 'keys' must map seqs or seq ranges of the frame to idempotency keys";

/**
 * Encodes a frame as a line with its newline, in chunks. The chunks of a large frame are views of
 * the log. A small frame is copied into one chunk, because each chunk costs a write.
 *
 * @param traces the traces of its entries, by seq
 */
export function encodeFrame(
  frame: OutgoingFrame,
  traces: readonly (readonly [seq: number, parent: string])[] = [],
): Uint8Array[] {
  const { logId, epoch, writer, bootId, completeFrom, committed, epochs, part, from, to } = frame;
  // `JSON.stringify` omits undefined fields.
  const head = JSON.stringify({
    logId,
    epoch,
    writer: writer || undefined,
    bootId,
    completeFrom,
    committed,
    ...startJson(frame.log),
    from,
    ...(epochs === null ? {} : epochsJson(epochs, part)),
    trimmedTime: (epochs !== null && frame.log.trimmedTime) || undefined,
  }).slice(0, -1);
  const tags = listTagChanges(frame);
  const members =
    bySeq('traces', traces) + bySeq('times', listTimeChanges(frame)) + bySeq('tags', tags);
  const keys = encodeKeys(frame.keys, from, to);
  const end =
    keys === null
      ? [Buffer.from(`]${members}}\n`)]
      : [KEYS_START, keys, Buffer.from(`}${members}}\n`)];
  const messages = frame.log.slices(from, to);
  const start =
    frame.consumers === undefined
      ? [Buffer.from(`${head},"messages":[`)]
      : [
          Buffer.from(head),
          ...encodeConsumers(frame.consumers as TableUpdate),
          Buffer.from(',"messages":['),
        ];
  const chunks = [...start, ...messages];
  const bytes = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
  if (bytes > FRAME_JOINED_BYTES_MAX) return [...chunks, Buffer.concat(end)];
  return [Buffer.concat([...chunks, ...end])];
}

/** The field is a string, so that its many numbers do not count towards the limits of the frame's JSON. */
function encodeConsumers(update: TableUpdate): Uint8Array[] {
  const json =
    'consumers' in update
      ? encodeTable(update, ESCAPED_JSON)
      : [ESCAPED_JSON.encode(JSON.stringify(update))];
  return [TABLE_START, ...json, QUOTE];
}

/** The `start` field; omitted if the log was never trimmed. */
function startJson({ start }: { readonly start: number }): { start?: number } {
  return start === 1 ? {} : { start };
}

/** Encodes a field that maps seqs to values; empty if there are no values. */
function bySeq(
  name: string,
  values: readonly (readonly [seq: number, value: string | number])[],
): string {
  if (values.length === 0) return '';
  // There may be a value for every entry, and an intermediate object would double the time.
  let members = '';
  for (const [seq, value] of values) members += `,"${seq}":${JSON.stringify(value)}`;
  return `,"${name}":{${members.slice(1)}}`;
}

/**
 * The timestamp of each entry whose timestamp differs from the previous entry's; 0 for no
 * timestamp.
 */
function listTimeChanges({ log, from, to }: OutgoingFrame): [seq: number, time: number][] {
  const times: [number, number][] = [];
  for (let seq = from; seq <= to; seq = log.sameTimeEnd(seq, to) + 1) {
    const time = log.timeAt(seq);
    if (time > 0 || times.length > 0) times.push([seq, time]);
  }
  return times;
}

/** The tag string of each entry whose tags differ from the previous entry's. */
function listTagChanges({ log, from, to }: OutgoingFrame): [seq: number, tags: string][] {
  const runs: [number, string][] = [];
  if (log.tagBytes === 0) return runs;
  for (let seq = from, previous = ''; seq <= to; seq += 1) {
    const tags = log.tagsAt(seq);
    if (tags !== previous) runs.push([seq, tags]);
    previous = tags;
  }
  return runs;
}

/** Decodes the line of a frame. Modifies `bytes`, of which the messages are views. */
export function readFrame(bytes: Uint8Array): Frame {
  const withTable = bytes.length > FRAME_JOINED_BYTES_MAX ? readAroundTable(bytes) : null;
  if (withTable !== null) return withTable;
  const keys = findKeys(bytes);
  const keyed = keys === null ? null : readAroundKeys(bytes, keys);
  if (keyed !== null) return keyed;
  const found = findMessages(bytes);
  if (found === null || !found.isList || found.ends.length > FRAME_MESSAGES_ACCEPTED_MAX) {
    return parseFrame(parsePeerJson(bytes));
  }
  return validateFrame(found.fields, found.pack());
}

/**
 * Parses a frame's consumer table apart from its other fields, because the table may be too large for
 * one string. Returns null if the line must be parsed as a whole.
 */
function readAroundTable(bytes: Uint8Array): Frame | null {
  const line = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (!EMPTY_END.equals(line.subarray(-EMPTY_END.length))) return null;
  const start = line.indexOf(TABLE_START) + TABLE_START.length;
  const end = line.lastIndexOf(']}"') + ']}'.length;
  if (start < TABLE_START.length || end <= start) return null;
  const table = decodeTable(line.subarray(start, end), ESCAPED_JSON);
  if (table === null) return null;
  const rest = Buffer.concat([line.subarray(0, start), line.subarray(end)]);
  const { consumers, ...fields } = requireObject(parsePeerJson(rest));
  return consumers === '' ? { ...validateFrame(fields, null), consumers: table } : null;
}

/**
 * Parses the fields before and after the keys as two objects. If both are valid JSON, the keys are
 * a top-level field of the frame. Returns null, and leaves `bytes` unchanged, if the line must be
 * parsed as a whole.
 */
function readAroundKeys(bytes: Uint8Array, { start, end, keys }: FoundKeys): Frame | null {
  bytes[start] = CLOSE_OBJECT;
  const found = findMessages(bytes.subarray(0, start + 1));
  bytes[start] = COMMA;
  if (found === null || !found.isList || found.ends.length > FRAME_MESSAGES_ACCEPTED_MAX)
    return null;
  // The limit on values applies to the line, not to each part.
  const otherBytes = bytes.length - (end - start) - (found.ends.at(-1) ?? 0);
  if (otherBytes > JSON_CONTAINERS_MAX && !isWithinJsonLimits(bytes)) return null;
  const rest = membersFrom(bytes, end);
  if (rest === null || Object.hasOwn(found.fields, 'keys')) return null;
  const isDuplicate = (name: string) =>
    name === 'keys' || name === 'messages' || name in found.fields;
  if (Object.keys(rest).some(isDuplicate)) return null;
  return validateFrame(Object.assign(found.fields, rest), found.pack(), keys);
}

/**
 * Parses the remaining fields of an object, from the comma or closing brace at `start`; null if
 * they are invalid.
 */
function membersFrom(bytes: Uint8Array, start: number): Fields | null {
  if (bytes[start] !== COMMA)
    return bytes[start] === CLOSE_OBJECT && start === bytes.length - 1 ? {} : null;
  bytes[start] = OPEN_OBJECT;
  try {
    const members = parsePeerJson(bytes.subarray(start)) as Fields;
    return Object.keys(members).length === 0 ? null : members;
  } catch {
    return null;
  } finally {
    bytes[start] = COMMA;
  }
}

/** Validates a parsed frame. Unknown fields are ignored, for forward compatibility. */
export function parseFrame(value: unknown): Frame {
  return validateFrame(requireObject(value), null);
}

/**
 * Validates a frame's fields, and its messages unless they are already `packed`. `foundKeys`
 * replaces the field `keys`.
 */
function validateFrame(
  fields: Fields,
  packed: PackedMessages | null,
  foundKeys?: EntryKeys,
): Frame {
  // A master of 0.12.0 sends `taggedFrom` instead of `from` in a frame with tags.
  const { logId, epoch, writer, from = fields.taggedFrom, keys, traces, start = 1 } = fields;
  if (!isPeerName(logId))
    throw badRequest("a frame's 'logId' must be a string of 1 to 255 characters");
  if (!isEpoch(epoch))
    throw badRequest(`a frame's 'epoch' must be an integer from 1 to ${EPOCH_MAX}`);
  if (!isWriter(writer))
    throw badRequest("a frame's 'writer' must be a string of 1 to 255 characters");
  if (!isSeq(from)) throw badRequest("a frame's 'from' must be an integer from 1");
  if (!isSeq(start)) throw badRequest("a frame's 'start' must be an integer from 1");
  const untimed = packed ?? packFrame(fields.messages);
  const count = untimed.ends.length;
  if (!isCount(from + count)) throw badRequest("a frame's last seq must be a safe integer");
  const { bytes, ends } = untimed;
  const timed =
    fields.times === undefined
      ? untimed
      : { bytes, ends, times: parseTimes(fields.times, from, count) };
  const messages =
    fields.tags === undefined
      ? timed
      : Object.assign(timed, { tags: parseFrameTags(fields.tags, from, count) });
  const frame: { -readonly [Name in keyof Frame]: Frame[Name] } = {
    logId,
    epoch,
    writer: writer ?? '',
    from,
    messages,
    keys: foundKeys ? requireWithin(foundKeys, from, count) : parseKeys(keys, from, count),
    ...parseEpochs(fields, epoch, count, start),
  };
  const { bootId, completeFrom, committed, trimmedTime, consumers } = fields;
  if (isGiven(bootId, 'bootId', isPeerName, 'a string of 1 to 255 characters'))
    frame.bootId = bootId;
  if (isGiven(completeFrom, 'completeFrom', isCount, 'an integer from 0'))
    frame.completeFrom = completeFrom;
  if (isGiven(committed, 'committed', isCount, 'an integer from 0')) frame.committed = committed;
  if (start > 1) frame.start = start;
  if (isGiven(trimmedTime, 'trimmedTime', isTime, 'ms since 1970')) frame.trimmedTime = trimmedTime;
  if (consumers !== undefined) frame.consumers = parseConsumers(consumers);
  if (traces !== undefined) frame.traces = parseTraces(traces, from, count);
  return frame;
}

/** Whether an optional field has a value. Throws a 400 that quotes `rule` if the value is invalid. */
function isGiven<Value>(
  value: unknown,
  name: string,
  isValid: (value: unknown) => value is Value,
  rule: string,
): value is Value {
  if (value === undefined) return false;
  if (isValid(value)) return true;
  throw badRequest(`a frame's '${name}' must be ${rule}`);
}

/**
 * Parses the traces of the frame's entries. They are only used for logging, so invalid ones are
 * dropped.
 */
function parseTraces(value: unknown, from: number, count: number): EntryTrace[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, parent]) => {
    const seq = parsePosition(name) ?? 0;
    const trace = typeof parent === 'string' ? parseTrace(parent) : null;
    return trace !== null && isWithin(seq, from, from + count - 1) ? [{ seq, ...trace }] : [];
  });
}

function parseConsumers(value: unknown): NonNullable<Frame['consumers']> {
  const update = typeof value === 'string' ? parseTableUpdate(value) : null;
  if (update !== null) return update;
  throw badRequest("a frame's 'consumers' must be a string with a consumer table or its changes");
}

/** Parses the timestamps. Each applies from its seq up to the next one. */
function parseTimes(value: unknown, from: number, count: number): TimeRun[] {
  const runs = Object.entries(requireObject(value)).map(([name, time]): TimeRun => {
    const index = (parsePosition(name) ?? 0) - from;
    if (isWithin(index, 0, count - 1) && isTime(time)) return [index, time];
    throw badRequest("a frame's 'times' must map seqs of the frame to ms since 1970");
  });
  return runs.sort(([a], [b]) => a - b);
}

function packFrame(messages: unknown): PackedMessages {
  if (!Array.isArray(messages)) throw badRequest("a frame's 'messages' must be a list of strings");
  if (messages.length > FRAME_MESSAGES_ACCEPTED_MAX) {
    throw badRequest(`a frame may have at most ${FRAME_MESSAGES_ACCEPTED_MAX} messages`);
  }
  for (const message of messages) {
    if (typeof message !== 'string' || !message.isWellFormed()) {
      throw badRequest("a frame's 'messages' must be strings without lone surrogates");
    }
  }
  return packMessages(messages as string[]);
}

function requireWithin(keys: EntryKeys, from: number, count: number): EntryKeys {
  if (keys.every(([seq]) => seq >= from && seq < from + count)) return keys;
  throw badRequest(KEYS_RULE);
}

/**
 * Parses the keys, which are given by seq, or by a seq range (`6-9`) for the entries of one batch.
 */
function parseKeys(value: unknown, from: number, count: number): [seq: number, key: string][] {
  if (value === undefined) return [];
  const keys: [number, string][] = [];
  const bySeq = requireObject(value);
  // Fast path: usually each entry has its own key, so no property name has to be parsed.
  for (let seq = from; seq < from + count; seq += 1) {
    const key = bySeq[seq];
    if (typeof key !== 'string' || !isIdempotencyKey(key)) break;
    keys.push([seq, key]);
  }
  if (keys.length === Object.values(bySeq).length) return keys;
  keys.length = 0;
  const runs = Object.entries(bySeq).map(([name, key]) => {
    const [, firstText, lastText = firstText] = SEQS.exec(name) ?? [];
    const [first, last] = [Number(firstText), Number(lastText)];
    const isInFrame = first >= from && first <= last && last < from + count;
    if (!isInFrame || typeof key !== 'string' || !isIdempotencyKey(key))
      throw badRequest(KEYS_RULE);
    return { first, last, key };
  });
  let next = from;
  for (const { first, last, key } of runs.sort((a, b) => a.first - b.first)) {
    // Ranges must not overlap, so there are at most as many keys as messages.
    if (first < next) throw badRequest(KEYS_RULE);
    next = last + 1;
    for (let seq = first; seq <= last; seq += 1) keys.push([seq, key]);
  }
  return keys;
}

/** A seq, or an inclusive range of seqs. */
const SEQS = /^([1-9][0-9]{0,15})(?:-([1-9][0-9]{0,15}))?$/;
