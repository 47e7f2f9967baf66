/**
 * How an idempotency key is stored in memory. A lower-case version 4 UUID takes 16 bytes. The first
 * byte has its last hex digit, and the others have its *stem*: all other digits except the version.
 *
 * Any other key is stored as its ASCII bytes. Those are printable and a UUID's first byte is not,
 * so the first byte shows the encoding.
 */

export const UUID_LENGTH = 36;
const UUID_BYTES = 16;
/** Set in the first byte of a stored UUID that is the first of a range. */
const RANGE_FLAG = 0x10;
/** Returned instead of a last digit for a key that is not a UUID. */
export const NOT_UUID = -1;

const ascii = new TextEncoder();
const HEX_DIGITS = ascii.encode('0123456789abcdef');
/** The space, which is the lowest byte of a key. A stored UUID begins with a lower byte. */
const FIRST_PRINTABLE = 0x20;
const DASH = 0x2d;
/** The character `4`, which is the version digit of a UUID. */
const FOUR = 0x34;
/** The position of the last digit in a UUID. */
const LAST = UUID_LENGTH - 1;
/** The positions of the digits of the stem in a UUID. */
const STEM_POSITIONS = Uint8Array.from(
  [...'xxxxxxxx-xxxx-4xxx-xxxx-xxxxxxxxxxx'].flatMap((char, at) => (char === 'x' ? [at] : [])),
);
/** The value of each ASCII character as a hex digit; -1 for other characters. */
const DIGIT_VALUES = Int8Array.from({ length: 128 }, (_, code) => HEX_DIGITS.indexOf(code));

const scratch = new Uint8Array(UUID_BYTES);

/** Bytes of the stored form of a valid key. */
export function encodedLength(key: string): number {
  return packUuid(key, scratch) ? UUID_BYTES : key.length;
}

/** Writes the stored form of a valid key to the start of `bytes`, and returns its length. */
export function encodeKey(key: string, bytes: Uint8Array): number {
  if (packUuid(key, bytes)) return UUID_BYTES;
  for (let i = 0; i < key.length; i += 1) bytes[i] = key.charCodeAt(i);
  return key.length;
}

/** The last digit of the stored key at `start`, from 0 to 15, or `NOT_UUID`. */
export function readLastDigit(bytes: Uint8Array, start: number): number {
  const first = bytes[start] as number;
  return first < FIRST_PRINTABLE ? first & ~RANGE_FLAG : NOT_UUID;
}

/** Whether the stored key at `start` is the first UUID of a range. */
export function isRangeStart(bytes: Uint8Array, start: number): boolean {
  return ((bytes[start] as number) & ~0x0f) === RANGE_FLAG;
}

/**
 * Marks the stored key at `start` as the first of a range, or removes that mark. Only a UUID can
 * have the mark.
 */
export function markRangeStart(bytes: Uint8Array, start: number, isRange: boolean): void {
  const digit = readLastDigit(bytes, start);
  if (digit !== NOT_UUID) bytes[start] = isRange ? digit | RANGE_FLAG : digit;
}

/**
 * Whether both keys are as long as a UUID, and the last digit of `key` is one more than that of
 * `previous`.
 */
export function hasNextDigit(previous: string, key: string): boolean {
  if (previous.length !== UUID_LENGTH || key.length !== UUID_LENGTH) return false;
  return parseHexDigit(key, LAST) === parseHexDigit(previous, LAST) + 1;
}

/**
 * A string that sorts directly after the 16 UUIDs with the stem of this key; the empty string if
 * the key is not a UUID.
 */
export function stemBound(key: string): string {
  return packUuid(key, scratch) ? `${key.slice(0, LAST)}g` : '';
}

/** Whether two UUIDs differ in their last digit at most. */
export function haveSameStem(a: string, b: string): boolean {
  return a.slice(0, LAST) === b.slice(0, LAST);
}

/** A reusable buffer with the ASCII text of a stored UUID. */
export class UuidText {
  readonly bytes = ascii.encode('00000000-0000-4000-0000-000000000000');

  /** Copies the stem from the stored UUID at `start`. */
  setStem(stored: Uint8Array, start: number): void {
    for (let i = 1; i < UUID_BYTES; i += 1) {
      const byte = stored[start + i] as number;
      this.bytes[STEM_POSITIONS[2 * i - 2] as number] = HEX_DIGITS[byte >> 4] as number;
      this.bytes[STEM_POSITIONS[2 * i - 1] as number] = HEX_DIGITS[byte & 15] as number;
    }
  }

  setLastDigit(digit: number): void {
    this.bytes[LAST] = HEX_DIGITS[digit] as number;
  }
}

/** Returns false, and leaves garbage in `bytes`, if the key is not a UUID. */
function packUuid(key: string, bytes: Uint8Array): boolean {
  if (key.length !== UUID_LENGTH || key.charCodeAt(14) !== FOUR) return false;
  for (let at = 8; at <= 23; at += 5) if (key.charCodeAt(at) !== DASH) return false;
  // Any invalid digit (-1) makes `all` negative.
  let all = parseHexDigit(key, LAST);
  bytes[0] = all;
  for (let i = 1; i < UUID_BYTES; i += 1) {
    const high = parseHexDigit(key, STEM_POSITIONS[2 * i - 2] as number);
    const byte = (high << 4) | parseHexDigit(key, STEM_POSITIONS[2 * i - 1] as number);
    bytes[i] = byte;
    all |= byte;
  }
  return all >= 0;
}

function parseHexDigit(key: string, at: number): number {
  return DIGIT_VALUES[key.charCodeAt(at)] as number;
}
