/**
 * The fast path that finds the messages in a JSON body without creating strings. If they are
 * already encoded as the log stores them, their bytes are used directly, and only the other fields
 * are parsed. For any other form the caller parses the whole body.
 */
import { isUtf8 } from 'node:buffer';
import { JSON_CONTAINERS_MAX } from '../../protocol/limits.ts';
import type { PackedMessages } from '../core/log/messages.ts';
import { NO_TEXT, TextScanner } from '../core/log/text-scanner.ts';
import { findFieldNames, hasFewCommas } from './duplicate-keys.ts';
import type { Fields } from './fields.ts';
import { isWithinJsonLimits } from './json-limits.ts';

const QUOTE = 0x22; // "
const COMMA = 0x2c; // ,
const COLON = 0x3a; // :
const SMALL_S = 0x73; // s
const ZERO = 0x30; // 0
const OPEN_LIST = 0x5b; // [
const CLOSE_LIST = 0x5d; // ]
const OPEN_OBJECT = 0x7b; // {
const CLOSE_OBJECT = 0x7d; // }
const SPACE = 0x20; // ' '
const TAB = 0x09; // \t
const LINE_FEED = 0x0a; // \n
const CARRIAGE_RETURN = 0x0d; // \r
const NAME = new TextEncoder().encode('"message');
const W = new TextEncoder().encode('"w":');
/** The messages must start within this many bytes. */
const HEAD_BYTES_MAX = 4096;

/** Keeps a byte order mark, so that `JSON.parse` rejects it. The bytes are known to be UTF-8. */
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

/** The messages that were found, and the rest of the object. */
interface FoundMessages {
  /** Whether they are the list `messages`, as opposed to one `message`. */
  readonly isList: boolean;
  /** All other fields of the object. */
  readonly fields: Fields;
  /**
   * The end offset of each message in the packed JSON, where each message is followed by a comma.
   */
  readonly ends: readonly number[];
  /**
   * Returns the messages as a view of the bytes. Modifies the bytes, which are then no longer valid
   * JSON.
   */
  pack(): PackedMessages;
}

/** The JSON strings at `start..end - 1`. */
interface StringSpan {
  readonly start: number;
  readonly end: number;
  /** As in `FoundMessages`. */
  readonly ends: number[];
  /** The number of spaces after each comma. */
  readonly gap: number;
}

/** Finds the messages in an object like `{"w": 2, "messages": ["a", "b"]}`; null for any other form. */
export function findMessages(bytes: Uint8Array): FoundMessages | null {
  const name = findMessageField(bytes);
  let at = name + NAME.length;
  const isList = bytes[at] === SMALL_S;
  if (isList) at += 1;
  if (name < 0 || bytes[at] !== QUOTE || bytes[at + 1] !== COLON) return null;
  at = skipSpaces(bytes, at + 2);
  const span = isList ? scanList(bytes, at) : scanString(bytes, at);
  if (span === null || !isUtf8(bytes)) return null;
  // The rest of a large body may have too many values to parse.
  const restBytes = bytes.length - (span.end - span.start);
  if (restBytes > JSON_CONTAINERS_MAX && !isWithinJsonLimits(bytes)) return null;
  const fields = fieldsAround(bytes, name, isList ? span.end + 1 : span.end);
  if (fields === null || Object.hasOwn(fields, 'message') || Object.hasOwn(fields, 'messages')) {
    return null;
  }
  return { isList, fields, ends: span.ends, pack: () => pack(bytes, span) };
}

/** The offset of the first `"message`; -1 if it is not near the start. */
function findMessageField(bytes: Uint8Array): number {
  const last = Math.min(HEAD_BYTES_MAX, bytes.length - NAME.length);
  for (let at = 1; at <= last; at += 1) {
    let matched = 0;
    while (matched < NAME.length && bytes[at + matched] === NAME[matched]) matched += 1;
    if (matched === NAME.length) return at;
  }
  return -1;
}

function scanString(bytes: Uint8Array, start: number): StringSpan | null {
  const end = new TextScanner(bytes).findEnd(start);
  return end === NO_TEXT ? null : { start, end, ends: [end + 1 - start], gap: 0 };
}

/**
 * The strings in the array at `open`; null unless all commas are followed by the same number of
 * spaces.
 */
function scanList(bytes: Uint8Array, open: number): StringSpan | null {
  if (bytes[open] !== OPEN_LIST) return null;
  const scanner = new TextScanner(bytes);
  const start = open + 1;
  const ends: number[] = [];
  if (bytes[start] === CLOSE_LIST) return { start, end: start, ends, gap: 0 };
  let gap = 0;
  for (let at = start, spaces = 0; ;) {
    const end = scanner.findEnd(at);
    if (end === NO_TEXT) return null;
    ends.push(end + 1 - start - spaces);
    if (bytes[end] === CLOSE_LIST) return { start, end, ends, gap };
    if (bytes[end] !== COMMA) return null;
    at = skipSpaces(bytes, end + 1);
    if (ends.length === 1) gap = at - end - 1;
    if (at - end - 1 !== gap) return null;
    spaces += gap;
  }
}

/** The fields of the object before `name` and from `end` on; null if they are not valid JSON. */
function fieldsAround(bytes: Uint8Array, name: number, end: number): Fields | null {
  if (bytes[0] !== OPEN_OBJECT) return null;
  let before = name - 1;
  while (before > 0 && bytes[before] === SPACE) before -= 1;
  if (before > 0 && bytes[before] !== COMMA) return null;
  const after = skipSpaces(bytes, end);
  let last = bytes.length - 1;
  while (isSpace(bytes[last])) last -= 1;
  if (bytes[last] !== CLOSE_OBJECT || after > last) return null;
  if (after < last && bytes[after] !== COMMA) return null;
  const w = before === 0 ? digitOfW(bytes, after + 1, last) : 0;
  if (w > 0) return { w };
  const head = before > 0 ? parseFieldRange(bytes, 1, before) : {};
  if (after === last || head === null) return head;
  const tail = parseFieldRange(bytes, after + 1, last);
  if (before === 0) return tail;
  if (tail === null || Object.keys(tail).some((name) => Object.hasOwn(head, name))) return null;
  return { ...head, ...tail };
}

/** The digit in `"w":3`, the only other field of most appends; 0 for anything else. */
function digitOfW(bytes: Uint8Array, start: number, end: number): number {
  if (end - start !== W.length + 1) return 0;
  for (let i = 0; i < W.length; i += 1) if (bytes[start + i] !== W[i]) return 0;
  const digit = (bytes[end - 1] as number) - ZERO;
  return digit >= 1 && digit <= 9 ? digit : 0;
}

/**
 * Parses these bytes as the fields of an object; null if they are invalid, empty, or have a
 * duplicate name.
 */
function parseFieldRange(bytes: Uint8Array, start: number, end: number): Fields | null {
  try {
    const text = utf8.decode(bytes.subarray(start, end));
    const fields = JSON.parse(`{${text}}`);
    const count = Object.keys(fields).length;
    if (count === 0) return null;
    const hasNoDuplicates =
      hasFewCommas(text, count) || count === findFieldNames(bytes, start, end).length;
    return hasNoDuplicates ? fields : null;
  } catch {
    return null;
  }
}

function pack(bytes: Uint8Array, { start, end, ends, gap }: StringSpan): PackedMessages {
  const length = ends.at(-1) ?? 0;
  if (length > 0) bytes[end] = COMMA;
  let from = 0;
  if (gap > 0) {
    for (const [index, to] of ends.entries()) {
      bytes.copyWithin(start + from, start + from + index * gap, start + to + index * gap);
      from = to;
    }
  }
  return { bytes: bytes.subarray(start, start + length), ends };
}

function skipSpaces(bytes: Uint8Array, start: number): number {
  let at = start;
  while (bytes[at] === SPACE) at += 1;
  return at;
}

function isSpace(byte: number | undefined): boolean {
  return byte === SPACE || byte === TAB || byte === LINE_FEED || byte === CARRIAGE_RETURN;
}
