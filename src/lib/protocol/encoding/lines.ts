/**
 * Splits a byte stream into lines. Each line has a size limit, and splitters can share a memory
 * budget.
 */
import { type ByteBudget, ByteBuffer, TooManyBytes } from './byte-buffer.ts';

const NEWLINE = 0x0a;

/** Thrown when a line exceeds the size limit. */
export class LineTooLong extends Error {}

export class LineSplitter {
  readonly #bytesMax: number;
  readonly #line: ByteBuffer;

  constructor(bytesMax: number, budget: ByteBudget | null = null) {
    this.#bytesMax = bytesMax;
    this.#line = new ByteBuffer(bytesMax, budget);
  }

  /** Whether a partial line is buffered. */
  get hasPartialLine(): boolean {
    return this.#line.length > 0;
  }

  /**
   * Yields the lines that end in this chunk, without their newlines, skipping blank lines. The
   * bytes of a line are valid until the next line is requested.
   */
  *push(chunk: Uint8Array): Generator<Uint8Array> {
    let start = 0;
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, start)) {
      const isEmpty = end === start && !this.hasPartialLine;
      if (!isEmpty) this.#keep(chunk.subarray(start, end));
      start = end + 1;
      if (isEmpty) continue;
      const line = this.#line.takeAll();
      if (!isBlank(line)) yield line;
      this.#line.reuse();
    }
    // The start of a partial line is copied, so that a few bytes do not keep the whole chunk in
    // memory.
    if (start < chunk.length) {
      this.#keep(start === 0 ? chunk : new Uint8Array(chunk.subarray(start)));
    }
  }

  /** The bytes after the last newline; null if they are blank. */
  remainder(): Uint8Array | null {
    const line = this.#line.takeAll();
    return isBlank(line) ? null : line;
  }

  /** Discards the partial line, and releases its bytes to the budget. */
  clear(): void {
    this.#line.clear();
  }

  #keep(part: Uint8Array): void {
    try {
      this.#line.push(part);
    } catch (error) {
      if (!(error instanceof TooManyBytes)) throw error;
      throw new LineTooLong(`a line exceeds the limit of ${this.#bytesMax} bytes`);
    }
  }
}

function isBlank(line: Uint8Array): boolean {
  return line.every((byte) => byte === 0x20 || byte === 0x09 || byte === 0x0d);
}
