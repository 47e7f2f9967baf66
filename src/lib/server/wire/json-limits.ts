/**
 * Counts the values in JSON before it is parsed. Size alone does not bound the cost of parsing: 60
 * MiB of `[[[[...]]]]` take 3 GB and block the process for 13 s. Valid requests and frames have
 * long strings in short arrays, so a large body with many small values is rejected.
 */
import {
  JSON_CONTAINERS_MAX,
  JSON_COUNTED_BYTES,
  JSON_MEMBERS_MAX,
} from '../../protocol/limits.ts';

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COMMA = 0x2c;
const OPEN_LIST = 0x5b;
const OPEN_OBJECT = 0x7b;

/** Whether these bytes, valid JSON or not, are cheap enough to parse. */
export function isWithinJsonLimits(bytes: Uint8Array): boolean {
  if (bytes.length <= JSON_COUNTED_BYTES) return true;
  let containers = 0;
  let members = 0;
  for (let i = 0; i < bytes.length; i += 1) {
    const byte = bytes[i];
    if (byte === QUOTE) i = endOfString(bytes, i + 1);
    else if (byte === COMMA) members += 1;
    else if (byte === OPEN_LIST || byte === OPEN_OBJECT) containers += 1;
    if (containers > JSON_CONTAINERS_MAX || members > JSON_MEMBERS_MAX) return false;
  }
  return true;
}

/**
 * The offset of the quote that closes the string at `start`; the end of the bytes if there is none.
 */
export function endOfString(bytes: Uint8Array, start: number): number {
  // Most names and keys are so short that a loop beats the call overhead of `indexOf`.
  let at = start;
  while (at < start + 32 && bytes[at] !== QUOTE) at += 1;
  for (let quote = bytes[at] === QUOTE ? at : bytes.indexOf(QUOTE, at); quote >= 0;) {
    let first = quote;
    while (first > start && bytes[first - 1] === BACKSLASH) first -= 1;
    if ((quote - first) % 2 === 0) return quote;
    quote = bytes.indexOf(QUOTE, quote + 1);
  }
  return bytes.length;
}
