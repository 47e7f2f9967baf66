/**
 * Fast paths for the idempotency keys of a frame, which usually has a key for each entry. They are
 * written straight from the index to bytes, and read without building an object with thousands of
 * properties.
 */

import { KEY_LENGTH_MAX } from '../../protocol/appends/key-rules.ts';
import { FRAME_MESSAGES_ACCEPTED_MAX } from '../../protocol/limits.ts';
import type { LogKeys } from '../core/keys/log-keys.ts';

/** The end of the messages and the start of the keys. */
export const KEYS_START = Buffer.from('],"keys":{');

const SPACE = 0x20; // ' '
const NINE = 0x39; // 9
const CLOSE_OBJECT = 0x7d; // }
const TILDE = 0x7e; // ~
const QUOTE = 0x22; // "
const COMMA = 0x2c; // ,
const DASH = 0x2d; // -
const ZERO = 0x30; // 0
const COLON = 0x3a; // :
const BACKSLASH = 0x5c; // \
/** The maximum size of a JSON member without its key: two seqs of 16 digits, and `"-":"",`. */
const MEMBER_BYTES_MAX = 39;
/** The room that the buffer reserves for each entry that is still to come; enough for a UUID. */
const USUAL_MEMBER_BYTES = 52;
/** The most entries for which room is reserved in advance. */
const FIRST_MEMBERS_MAX = 1024;
const EMPTY: Uint8Array = Buffer.alloc(0);

/**
 * Encodes the members of the `keys` object for the entries `from..to`, such as `"5":"a","6-9":"b"`;
 * null if there are none.
 */
export function encodeKeys(keys: LogKeys, from: number, to: number): Uint8Array | null {
  let bytes = EMPTY;
  let length = 0;
  keys.forEachWithin(from, to, (first, last, key, start, end) => {
    // Each character may need an escape.
    const needed = length + MEMBER_BYTES_MAX + 2 * (end - start);
    if (needed > bytes.length) {
      const ahead = Math.min(to - last, FIRST_MEMBERS_MAX) * USUAL_MEMBER_BYTES;
      const grown = Buffer.allocUnsafe(needed + Math.max(length, ahead));
      grown.set(bytes);
      bytes = grown;
    }
    length = writeString(bytes, writeName(bytes, length, first, last), key, start, end);
    bytes[length++] = COMMA;
  });
  return length === 0 ? null : bytes.subarray(0, length - 1);
}

/** The `keys` field at `start..end - 1` of a line, including the comma before it. */
export interface FoundKeys {
  readonly start: number;
  readonly end: number;
  /** Ascending, and not empty. */
  readonly keys: [seq: number, key: string][];
}

/**
 * Finds a field like `,"keys":{"5":"a","6":"b"}` after an array, at any depth. Returns null for any
 * other form, valid or not: with spaces, escapes, seq ranges, or seqs that do not ascend.
 */
export function findKeys(line: Uint8Array): FoundKeys | null {
  const bytes = Buffer.from(line.buffer, line.byteOffset, line.length);
  const listEnd = bytes.lastIndexOf(KEYS_START);
  if (listEnd < 0) return null;
  const keys: [number, string][] = [];
  let at = listEnd + KEYS_START.length;
  for (let previous = 0; keys.length < FRAME_MESSAGES_ACCEPTED_MAX; at += 1) {
    if (bytes[at] !== QUOTE || bytes[at + 1] === ZERO) return null;
    let seq = 0;
    for (at += 1; isDigit(bytes[at]); at += 1) seq = 10 * seq + ((bytes[at] as number) - ZERO);
    if (seq <= previous || !Number.isSafeInteger(seq)) return null;
    if (bytes[at] !== QUOTE || bytes[at + 1] !== COLON || bytes[at + 2] !== QUOTE) return null;
    const start = at + 3;
    at = start;
    while (isPlain(bytes[at])) at += 1;
    if (bytes[at] !== QUOTE || at === start || at - start > KEY_LENGTH_MAX) return null;
    keys.push([seq, bytes.toString('latin1', start, at)]);
    previous = seq;
    at += 1;
    if (bytes[at] === CLOSE_OBJECT) return { start: listEnd + 1, end: at + 1, keys };
    if (bytes[at] !== COMMA) return null;
  }
  return null;
}

function isDigit(byte = 0): boolean {
  return byte >= ZERO && byte <= NINE;
}

/** Whether this is printable ASCII that needs no escape. */
function isPlain(byte = 0): boolean {
  return byte >= SPACE && byte <= TILDE && byte !== QUOTE && byte !== BACKSLASH;
}

// Each of these functions writes at `position`, and returns the position after its output.

function writeName(bytes: Uint8Array, position: number, first: number, last: number): number {
  bytes[position] = QUOTE;
  let at = writeInteger(bytes, position + 1, first);
  if (last !== first) {
    bytes[at] = DASH;
    at = writeInteger(bytes, at + 1, last);
  }
  bytes[at++] = QUOTE;
  bytes[at++] = COLON;
  return at;
}

function writeInteger(bytes: Uint8Array, position: number, value: number): number {
  let end = position + 1;
  for (let limit = 10; value >= limit; limit *= 10) end += 1;
  for (let at = end - 1, rest = value; at >= position; at -= 1) {
    const tens = Math.floor(rest / 10);
    bytes[at] = ZERO + (rest - 10 * tens);
    rest = tens;
  }
  return end;
}

/** Writes printable ASCII as a JSON string. */
function writeString(
  bytes: Uint8Array,
  position: number,
  text: Uint8Array,
  start: number,
  end: number,
): number {
  let at = position;
  bytes[at++] = QUOTE;
  for (let i = start; i < end; i += 1) {
    const code = text[i] as number;
    if (code === QUOTE || code === BACKSLASH) bytes[at++] = BACKSLASH;
    bytes[at++] = code;
  }
  bytes[at++] = QUOTE;
  return at;
}
