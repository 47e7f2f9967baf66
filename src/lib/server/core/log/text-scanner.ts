/**
 * Recognizes a message's JSON text in a buffer without decoding it. Only the exact form that
 * `JSON.stringify` produces is accepted, so the bytes can go into the log unchanged. Scans four
 * bytes at a time (SWAR) until it meets a special character; most texts have none.
 */

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
/** The `u` of an escape such as `\u001f`. */
const SMALL_U = 0x75;
/** The character `0`. */
const ZERO = 0x30;
/** Marks the bytes that may follow a backslash in the output of `JSON.stringify`, except `u`. */
const IS_SHORT_ESCAPE = new Uint8Array(256);
for (const letter of '"\\bfnrt') IS_SHORT_ESCAPE[letter.charCodeAt(0)] = 1;
/** The last hex digit of each control character that has a short escape: 8, 9, a, c, d. */
const SHORT_ESCAPED: readonly number[] = [0x38, 0x39, 0x61, 0x63, 0x64];
/** Returned by `findEnd` if the bytes are not a canonical JSON string. */
export const NO_TEXT = -1;

export class TextScanner {
  readonly #bytes: Uint8Array;
  /** The same memory as 32-bit words. The first word may begin before the first byte. */
  readonly #words: Int32Array;
  readonly #misalignment: number;
  /** The bitwise OR of all bytes scanned since `restart`. */
  #seen = 0;

  /**
   * @param bytes the caller must validate them as UTF-8; the scanner does not check multi-byte
   *   sequences
   */
  constructor(bytes: Uint8Array) {
    const { buffer, byteOffset, length } = bytes;
    this.#bytes = bytes;
    this.#misalignment = byteOffset & 3;
    this.#words = new Int32Array(
      buffer,
      byteOffset - this.#misalignment,
      (length + this.#misalignment) >> 2,
    );
  }

  /** Whether all texts scanned since `restart` are ASCII, and so need no UTF-8 validation. */
  get isAscii(): boolean {
    return (this.#seen & 0x80808080) === 0;
  }

  restart(): void {
    this.#seen = 0;
  }

  /** The offset just after the closing quote of the text that begins at `start`, or `NO_TEXT`. */
  findEnd(start: number): number {
    const bytes = this.#bytes;
    if (bytes[start] !== QUOTE) return NO_TEXT;
    let at = this.#specialFrom(start + 1);
    while (bytes[at] === BACKSLASH) {
      const length = escapeLength(bytes, at);
      if (length === 0) return NO_TEXT;
      at = this.#specialFrom(at + length);
    }
    return bytes[at] === QUOTE ? at + 1 : NO_TEXT;
  }

  /**
   * The offset of the first quote, backslash or control character at or after `start`; the length
   * if there is none.
   */
  #specialFrom(start: number): number {
    const misalignment = this.#misalignment;
    let at = start;
    for (; ((at + misalignment) & 3) !== 0; at += 1) if (this.#isSpecial(at)) return at;
    at = (this.#specialWordFrom((at + misalignment) >> 2) << 2) - misalignment;
    while (!this.#isSpecial(at)) at += 1;
    return at;
  }

  /**
   * The index of the first word at or after `start` that contains a quote, backslash or control
   * character.
   */
  #specialWordFrom(start: number): number {
    const words = this.#words;
    let seen = 0;
    let index = start;
    for (; index < words.length; index += 1) {
      const word = words[index] as number;
      // The subtraction sets the high bit of each byte that underflows. Flipping one bit moves the
      // quote next to the control characters, so one comparison finds both.
      const low = word ^ 0x02020202;
      const slash = word ^ 0x5c5c5c5c;
      const found = ((low - 0x21212121) & ~low) | ((slash - 0x01010101) & ~slash);
      if ((found & 0x80808080) !== 0) break;
      seen |= word;
    }
    this.#seen |= seen;
    return index;
  }

  #isSpecial(at: number): boolean {
    const byte = this.#bytes[at];
    if (byte === undefined) return true;
    this.#seen |= byte;
    return byte < 0x20 || byte === QUOTE || byte === BACKSLASH;
  }
}

/**
 * The length of the escape sequence at `at`; 0 if `JSON.stringify` never produces it for a
 * well-formed string.
 */
function escapeLength(bytes: Uint8Array, at: number): number {
  const kind = bytes[at + 1] as number;
  if (kind !== SMALL_U) return IS_SHORT_ESCAPE[kind] === 1 ? 2 : 0;
  if (bytes[at + 2] !== ZERO || bytes[at + 3] !== ZERO) return 0;
  const high = bytes[at + 4];
  const low = bytes[at + 5] as number;
  if (high === ZERO && SHORT_ESCAPED.includes(low)) return 0;
  const isControl = high === ZERO || high === ZERO + 1;
  const isHex = (low >= ZERO && low <= 0x39) || (low >= 0x61 && low <= 0x66);
  return isControl && isHex ? 6 : 0;
}
