/**
 * Splits UTF-8 into lines. A trailing CR and a leading byte order mark are stripped from every
 * line, since concatenated files may each have a mark. If the input has no LF at all, CR ends a
 * line, as in "CSV (Macintosh)".
 */

import { MESSAGE_BYTES_CEILING } from '../protocol/limits.ts';
import { decodeText } from '../server/wire/text.ts';
import { CommandError, EXIT } from './errors.ts';

const NEWLINE = 0x0a; // \n
const RETURN = 0x0d; // \r
const TOO_LONG = `has more than ${MESSAGE_BYTES_CEILING} bytes, the maximum that a node can accept`;

export class InputLines {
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
    // Concatenates the chunks of a long line once, not after every chunk.
    if (chunk.includes(NEWLINE)) yield* this.#split(NEWLINE);
    if (this.#bytes <= MESSAGE_BYTES_CEILING) return;
    const hasCrEndings =
      this.#lineNumber === 1 && this.#parts.some((part) => part.includes(RETURN));
    const advice = "; if a carriage return ends each line, convert them: tr '\\r' '\\n'";
    throw this.#toError(hasCrEndings ? TOO_LONG + advice : TOO_LONG);
  }

  /** Yields the remaining lines at the end of the input. Throws as `push` does. */
  *end(): Generator<string> {
    if (this.#lineNumber === 1) yield* this.#split(RETURN);
    // Windows saves an empty file as a lone byte order mark.
    const text = this.#decodeLine(Buffer.concat(this.#parts));
    if (text !== '') yield text;
  }

  *#split(lineEnd: number): Generator<string> {
    const bytes = Buffer.concat(this.#parts);
    let start = 0;
    for (let end = bytes.indexOf(lineEnd); end >= 0; end = bytes.indexOf(lineEnd, start)) {
      yield this.#decodeLine(bytes.subarray(start, end));
      start = end + 1;
    }
    this.#parts = [bytes.subarray(start)];
    this.#bytes = bytes.length - start;
  }

  #decodeLine(bytes: Buffer): string {
    const text = decodeText(bytes, this.#toError);
    if (bytes.length > MESSAGE_BYTES_CEILING) throw this.#toError(TOO_LONG);
    this.#lineNumber += 1;
    return text.endsWith('\r') ? text.slice(0, -1) : text;
  }

  readonly #toError = (reason: string) =>
    new CommandError(`line ${this.#lineNumber} ${reason}`, EXIT.badInput);
}
