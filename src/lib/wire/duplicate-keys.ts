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
  if (starts.length === count) return null;
  const names = starts.map((start) => {
    const name = bytes.subarray(start, endOfString(bytes, start + 1) + 1);
    return JSON.parse(Buffer.from(name).toString()) as string;
  });
  return names.find((name, index) => names.indexOf(name) < index) ?? null;
}
