/**
 * Detects duplicate field names in a JSON object. `JSON.parse` silently keeps only the last one,
 * which could lose a message. A duplicate shows as more names in the source than in the parsed
 * object.
 */
import { endOfString } from './json-limits.ts';

const QUOTE = 0x22; // "
const COMMA = 0x2c; // ,
const OPEN_LIST = 0x5b; // [
const CLOSE_LIST = 0x5d; // ]
const OPEN_OBJECT = 0x7b; // {
const CLOSE_OBJECT = 0x7d; // }

/**
 * Whether the text has too few commas for more than `count` fields. This cheap test clears most
 * objects without a full scan.
 */
export function hasFewCommas(text: string, count: number): boolean {
  let commas = 0;
  for (let at = text.indexOf(','); at >= 0 && commas < count; at = text.indexOf(',', at + 1)) {
    commas += 1;
  }
  return commas < count;
}

/**
 * The offsets of an object's top-level field names. Its fields are at `start..end - 1`, and must be
 * valid JSON.
 */
export function findFieldNames(bytes: Uint8Array, start: number, end: number): number[] {
  const names: number[] = [];
  let depth = 0;
  let expectsName = true;
  for (let at = start; at < end; at += 1) {
    const byte = bytes[at];
    if (byte === QUOTE) {
      if (expectsName) names.push(at);
      expectsName = false;
      at = endOfString(bytes, at + 1);
    } else if (byte === COMMA) expectsName = depth === 0;
    else if (byte === OPEN_LIST || byte === OPEN_OBJECT) depth += 1;
    else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) depth -= 1;
  }
  return names;
}

/**
 * A duplicate field name in the valid JSON (given as both text and bytes) that `value` was parsed
 * from; null for none.
 */
export function findDuplicateName(text: string, bytes: Uint8Array, value: object): string | null {
  const count = Object.keys(value).length;
  if (hasFewCommas(text, count)) return null;
  const starts = findFieldNames(
    bytes,
    bytes.indexOf(OPEN_OBJECT) + 1,
    bytes.lastIndexOf(CLOSE_OBJECT),
  );
  return starts.length === count ? null : findRepeatedName(bytes, starts);
}

/**
 * A duplicate field name in one of the objects in the top-level field `field`; null for none.
 * @param bytes valid JSON of an object that has this field once
 * @param objects the parsed value of the field if it is an object, or else the objects in its list
 */
export function findDuplicateWithin(
  bytes: Uint8Array,
  field: string,
  objects: readonly object[],
): string | null {
  const end = bytes.lastIndexOf(CLOSE_OBJECT);
  const fields = findFieldNames(bytes, bytes.indexOf(OPEN_OBJECT) + 1, end);
  let at = fields.find((start) => decodeName(bytes, start) === field) as number;
  for (const object of objects) {
    const open = bytes.indexOf(OPEN_OBJECT, at);
    at = findObjectEnd(bytes, open);
    const starts = findFieldNames(bytes, open + 1, at);
    if (starts.length > Object.keys(object).length) return findRepeatedName(bytes, starts);
  }
  return null;
}

/** The offset of the brace that closes the object at `open`, which must be valid JSON. */
function findObjectEnd(bytes: Uint8Array, open: number): number {
  let at = open;
  for (let depth = 1; depth > 0;) {
    at += 1;
    if (bytes[at] === QUOTE) at = endOfString(bytes, at + 1);
    else if (bytes[at] === OPEN_OBJECT) depth += 1;
    else if (bytes[at] === CLOSE_OBJECT) depth -= 1;
  }
  return at;
}

/** The first of the names at these offsets that repeats an earlier one. */
function findRepeatedName(bytes: Uint8Array, starts: readonly number[]): string | null {
  const names = new Set<string>();
  for (const start of starts) {
    const name = decodeName(bytes, start);
    if (names.has(name)) return name;
    names.add(name);
  }
  return null;
}

function decodeName(bytes: Uint8Array, start: number): string {
  const name = bytes.subarray(start, endOfString(bytes, start + 1) + 1);
  return JSON.parse(Buffer.from(name).toString());
}
