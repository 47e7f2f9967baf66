/** Which idempotency keys are valid, and what a key counts toward the size of a log. */
import { encodedLength } from './key-encoding.ts';

/** The maximum length of a key. Keys are printable ASCII. */
export const KEY_LENGTH_MAX = 255;

/**
 * The overhead of a run beyond its key, in bytes: 16 in its block, 5 to 11 in the tables, and some
 * spare capacity.
 */
export const RUN_BYTES = 28;

/** Whether `key` is 1 to 255 printable ASCII characters. */
export function isIdempotencyKey(key: string): boolean {
  return key.length <= KEY_LENGTH_MAX && /^[\x20-\x7e]+$/.test(key);
}

/** An upper bound on the memory that a key uses, in bytes. A key that extends a range uses none. */
export function bytesOfKey(key: string): number {
  return encodedLength(key) + RUN_BYTES;
}
