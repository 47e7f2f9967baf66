/**
 * Decodes one line of a segment. A line without a valid checksum is `corrupt`: damaged or partially
 * written. A line with a valid checksum that this program would not have written is `invalid`:
 * people edit files, so a checksum alone guarantees nothing.
 */
import { isUtf8 } from 'node:buffer';
import { isIdempotencyKey } from '../../../protocol/appends/key-rules.ts';
import { isTagString } from '../../../protocol/tags/tags.ts';
import { isTime } from '../../core/log/messages.ts';
import { NO_TEXT, TextScanner } from '../../core/log/text-scanner.ts';
import { isCount } from '../../wire/fields.ts';
import { crc32 } from '../crc32.ts';
import {
  CRC_DIGITS,
  CRC_HEAD,
  CRC_SUFFIX_LENGTH,
  CRC_TAIL,
  EMPTY_WRITER,
  type EntryRecord,
  type MetaRecord,
  NO_WRITER,
} from '../record.ts';

export type Decoded =
  | { readonly kind: 'entry'; readonly entry: EntryRecord }
  | { readonly kind: 'meta'; readonly record: MetaRecord }
  | { readonly kind: 'corrupt' | 'invalid'; readonly problem: string };

const ascii = new TextEncoder();
const CRC_HEAD_BYTES = ascii.encode(CRC_HEAD);
const CRC_TAIL_BYTES = ascii.encode(CRC_TAIL);
const SEQ = ascii.encode('{"seq":');
const EPOCH = ascii.encode(',"epoch":');
const KEY = ascii.encode(',"key":');
const MORE = ascii.encode(',"more":true');
const TAGS = ascii.encode(',"tags":');
const MESSAGE = ascii.encode(',"message":');
const ZERO = 0x30;

/**
 * Decodes the line at `start..end - 1` of `bytes`, excluding its newline.
 *
 * @param scanner a scanner over the same bytes, reusable across lines
 */
export function decodeRecord(
  bytes: Buffer,
  start: number,
  end: number,
  scanner = new TextScanner(bytes),
): Decoded {
  const bodyEnd = end - CRC_SUFFIX_LENGTH;
  const digits = bodyEnd + CRC_HEAD_BYTES.length;
  if (
    bodyEnd <= start ||
    !matchesBytes(bytes, bodyEnd, CRC_HEAD_BYTES) ||
    !matchesBytes(bytes, digits + CRC_DIGITS, CRC_TAIL_BYTES)
  ) {
    return { kind: 'corrupt', problem: 'the line does not end with a checksum' };
  }
  const sum = crc32(bytes, start, bodyEnd);
  if (sum !== readHex(bytes, digits)) {
    const found = sum.toString(16).padStart(CRC_DIGITS, '0');
    return { kind: 'corrupt', problem: `the checksum is wrong (computed ${found})` };
  }
  const entry = decodeEntry(bytes, start, bodyEnd, scanner);
  if (entry !== null) return { kind: 'entry', entry };
  const record = decodeMeta(bytes, start, bodyEnd);
  if (record !== null) return { kind: 'meta', record };
  return {
    kind: 'invalid',
    problem: 'the checksum is valid, but no version of this program writes such a record',
  };
}

/** Whether the bytes `start..end - 1` end with an intact record. */
export function endsWithRecord(bytes: Buffer, start: number, end: number): boolean {
  // Quotes inside strings are escaped, so `{"` can only start a record or a nested object.
  for (let at = bytes.indexOf('{"', start); at >= 0 && at < end; at = bytes.indexOf('{"', at + 1)) {
    if (decodeRecord(bytes, at, end).kind !== 'corrupt') return true;
  }
  return false;
}

function decodeEntry(
  bytes: Buffer,
  start: number,
  end: number,
  scanner: TextScanner,
): EntryRecord | null {
  if (!matchesBytes(bytes, start, SEQ)) return null;
  scanner.restart();
  const seqEnd = digitsEnd(bytes, start + SEQ.length);
  if (!matchesBytes(bytes, seqEnd, EPOCH)) return null;
  const epochEnd = digitsEnd(bytes, seqEnd + EPOCH.length);
  const keyStart = matchesBytes(bytes, epochEnd, KEY) ? epochEnd + KEY.length : null;
  const keyEnd = keyStart === null ? epochEnd : scanner.findEnd(keyStart);
  if (keyEnd === NO_TEXT) return null;
  const more = keyStart !== null && matchesBytes(bytes, keyEnd, MORE);
  const keyedEnd = more ? keyEnd + MORE.length : keyEnd;
  const tagsStart = matchesBytes(bytes, keyedEnd, TAGS) ? keyedEnd + TAGS.length : null;
  const tagsEnd = tagsStart === null ? keyedEnd : scanner.findEnd(tagsStart);
  if (!matchesBytes(bytes, tagsEnd, MESSAGE)) return null;
  const textStart = tagsEnd + MESSAGE.length;
  const seq = parseInteger(bytes, start + SEQ.length, seqEnd);
  const epoch = parseInteger(bytes, seqEnd + EPOCH.length, epochEnd);
  if (seq < 1 || epoch < 0 || scanner.findEnd(textStart) !== end) return null;
  if (!scanner.isAscii && !isUtf8(bytes.subarray(start, end))) return null;
  const key = keyStart === null ? null : JSON.parse(bytes.toString('utf8', keyStart, keyEnd));
  if (key !== null && !isIdempotencyKey(key)) return null;
  if (tagsStart === null) return { seq, epoch, key, more, textStart, textEnd: end };
  const tags = bytes.toString('utf8', tagsStart + 1, tagsEnd - 1);
  if (tags === '' || !isTagString(tags)) return null;
  return { seq, epoch, key, more, tags, textStart, textEnd: end };
}

/** A predicate, an object with these fields in this order, or an array of one shape. */
type Shape = ((value: unknown) => boolean) | { readonly [member: string]: Shape } | [Shape];

const isString = (value: unknown) => typeof value === 'string';
const isBoolean = (value: unknown) => typeof value === 'boolean';
const isStringOrNull = (value: unknown) => value === null || isString(value);
/** An empty writer id is stored as null. */
const isWriter = (value: unknown) => isStringOrNull(value) && value !== '';
const BALLOT = { epoch: isCount, writer: isWriter };

/** The shape of each `MetaRecord` variant, most frequent first. */
const META_RECORD_SHAPES: readonly Shape[] = [
  { time: isTime },
  { openMs: isCount },
  { start: isCount },
  { cut: isCount },
  { ballot: BALLOT },
  { ...BALLOT, from: isCount },
  { complete: (value: unknown) => value === true, machineRun: isStringOrNull },
  { format: isString, logId: isString },
  {
    format: isString,
    logId: isString,
    firstSeq: isCount,
    start: isCount,
    epochs: [{ epoch: isCount, firstSeq: isCount, writer: isWriter }],
    ballot: BALLOT,
    complete: isBoolean,
    machineRun: isStringOrNull,
    isCut: isBoolean,
  },
];

function decodeMeta(bytes: Buffer, start: number, end: number): MetaRecord | null {
  if (!isUtf8(bytes.subarray(start, end))) return null;
  const text = `${bytes.toString('utf8', start, end)}}`;
  try {
    const value = JSON.parse(text);
    const isOurs =
      META_RECORD_SHAPES.some((shape) => matchesShape(value, shape)) &&
      JSON.stringify(value) === text;
    if (!isOurs) return null;
    return text.includes(NO_WRITER) ? JSON.parse(text.replaceAll(NO_WRITER, EMPTY_WRITER)) : value;
  } catch {
    return null;
  }
}

function matchesShape(value: unknown, shape: Shape): boolean {
  if (typeof shape === 'function') return shape(value);
  if (Array.isArray(shape))
    return Array.isArray(value) && value.every((item) => matchesShape(item, shape[0]));
  const names = Object.keys(shape);
  const fields = Object.entries(value ?? {});
  return (
    names.length === fields.length &&
    fields.every(([name, item], i) => name === names[i] && matchesShape(item, shape[name] as Shape))
  );
}

function matchesBytes(bytes: Uint8Array, at: number, expected: Uint8Array): boolean {
  for (let i = 0; i < expected.length; i += 1) if (bytes[at + i] !== expected[i]) return false;
  return true;
}

function readHex(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let i = at; i < at + CRC_DIGITS; i += 1) {
    const byte = bytes[i] as number;
    const digit = byte >= 0x61 && byte <= 0x66 ? byte - 0x57 : parseDecimalDigit(byte);
    if (digit < 0) return -1;
    value = value * 16 + digit;
  }
  return value;
}

function parseDecimalDigit(byte: number): number {
  return byte >= ZERO && byte <= 0x39 ? byte - ZERO : -1;
}

function digitsEnd(bytes: Uint8Array, start: number): number {
  let end = start;
  while (parseDecimalDigit(bytes[end] as number) >= 0) end += 1;
  return end;
}

/** Parses decimal digits. Returns -1 unless they are the canonical JSON form of a safe integer. */
function parseInteger(bytes: Uint8Array, start: number, end: number): number {
  if (start === end || (bytes[start] === ZERO && end > start + 1)) return -1;
  let value = 0;
  for (let i = start; i < end; i += 1) value = value * 10 + parseDecimalDigit(bytes[i] as number);
  return value <= Number.MAX_SAFE_INTEGER ? value : -1;
}
