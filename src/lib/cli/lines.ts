/**
 * Splits a byte stream into lines, accepting the conventions of all platforms. The encoding is
 * UTF-8, or UTF-16 if there is a byte order mark. A trailing CR and a leading byte order mark are
 * stripped from every line, since concatenated files may each have a mark. If the input has no LF
 * at all, CR ends a line, as in "CSV (Macintosh)".
 */
import { MESSAGE_BYTES_CEILING } from '../protocol/limits.ts';
import { CommandError, EXIT } from './errors.ts';

const NEWLINE = 0x0a; // \n
const RETURN = 0x0d; // \r
const TOO_LONG = `has more than ${MESSAGE_BYTES_CEILING} bytes, the maximum that a node can accept`;
const HAS_NUL = 'starts or ends with a NUL; if the input is UTF-16, save it as UTF-8';

/** `width` is the size of a code unit in bytes, and `low` the index of its low byte. */
const encoding = (name: string, width: number, low: number) => {
  return { decoder: new TextDecoder(name, { fatal: true }), width, low };
};

/** Detects the encoding from the first two bytes of the stream. */
function detectEncoding([first, second]: Buffer) {
  if (first === 0xff && second === 0xfe) return encoding('utf-16le', 2, 0);
  if (first === 0xfe && second === 0xff) return encoding('utf-16be', 2, 1);
  return encoding('utf-8', 1, 0);
}

export class InputLines {
  #encoding = detectEncoding(Buffer.of());
  /** The chunks of the incomplete last line. */
  #parts: Uint8Array[] = [];
  #bytes = 0;
  #lineNumber = 1;

  /**
   * Yields the lines that end in this chunk.
   * @throws CommandError for a line that is invalid text or too long
   */
  *push(chunk: Uint8Array): Generator<string> {
    this.#parts.push(chunk);
    this.#bytes += chunk.length;
    const isTooLong = () => this.#bytes > this.#encoding.width * MESSAGE_BYTES_CEILING;
    // Concatenates the chunks of a long line once, not after every chunk.
    if (chunk.includes(NEWLINE) || isTooLong()) yield* this.#split(NEWLINE);
    if (!isTooLong()) return;
    const hasCrEndings = this.#lineNumber === 1 && this.#parts[0]?.includes(RETURN);
    const advice = "; if a carriage return ends each line, convert them: tr '\\r' '\\n'";
    this.#fail(hasCrEndings ? TOO_LONG + advice : TOO_LONG);
  }

  /** Yields the remaining lines at the end of the input. Throws as `push` does. */
  *end(): Generator<string> {
    yield* this.#split(NEWLINE);
    if (this.#lineNumber === 1) yield* this.#split(RETURN);
    // Windows saves an empty file as a lone byte order mark.
    const text = this.#decodeLine(Buffer.concat(this.#parts));
    if (text !== '') yield text;
  }

  *#split(lineEnd: number): Generator<string> {
    const bytes = Buffer.concat(this.#parts);
    if (this.#lineNumber === 1) this.#encoding = detectEncoding(bytes);
    const { width, low } = this.#encoding;
    let start = 0;
    for (let at = bytes.indexOf(lineEnd); at >= 0; at = bytes.indexOf(lineEnd, at + 1)) {
      const end = at - low;
      // In UTF-16, this byte also occurs as half of other characters.
      if (width === 2 && (end % 2 !== 0 || bytes[end + 1 - low] !== 0)) continue;
      yield this.#decodeLine(bytes.subarray(start, end));
      start = end + width;
    }
    this.#parts = [bytes.subarray(start)];
    this.#bytes = bytes.length - start;
  }

  #decodeLine(bytes: Buffer): string {
    const { decoder, width } = this.#encoding;
    // In UTF-16 without a byte order mark, the line terminator leaves a NUL at the start or end of
    // a line.
    if (width === 1 && (bytes[0] === 0 || bytes.at(-1) === 0)) this.#fail(HAS_NUL);
    let text: string;
    try {
      text = decoder.decode(bytes);
    } catch {
      return this.#fail('is not valid UTF-8');
    }
    // The same happens in UTF-32, whose byte order mark starts like that of UTF-16.
    if (text.startsWith('\0') || text.endsWith('\0')) this.#fail(HAS_NUL);
    if ((width === 1 ? bytes.length : Buffer.byteLength(text)) > MESSAGE_BYTES_CEILING)
      this.#fail(TOO_LONG);
    this.#lineNumber += 1;
    return text.endsWith('\r') ? text.slice(0, -1) : text;
  }

  #fail(reason: string): never {
    throw new CommandError(`line ${this.#lineNumber} ${reason}`, EXIT.badInput);
  }
}
