/**
 * Reads a file line by line through one buffer. Each line is a view that is valid until the next
 * line is read. Nothing is decoded, so a million lines cost little more than reading the bytes.
 */
import type { Disk } from '../disk.ts';

/** Longer than any record. Longer lines are not read into memory. */
const LINE_BYTES_MAX = 1024 * 1024 * 1024;
const NEWLINE = 0x0a;

export class LineTooLongError extends Error {}

/** A line at `start..end - 1` of `bytes`, excluding its newline. */
export interface Line {
  readonly bytes: Buffer;
  readonly start: number;
  readonly end: number;
  /** False only for the last line of a file. */
  readonly hasNewline: boolean;
}

/** @param buffer at least one byte long; a larger buffer is allocated for longer lines */
export function* readLines(
  disk: Disk,
  fd: number,
  buffer: Buffer,
  lineBytesMax = LINE_BYTES_MAX,
): Generator<Line> {
  let chunk = buffer;
  /** The length of the partial line at the start of `chunk`. */
  let carried = 0;
  for (let position = 0; ;) {
    const count = disk.readSync(fd, chunk, carried, chunk.length - carried, position);
    position += count;
    const bytes = chunk.subarray(0, carried + count);
    let start = 0;
    for (let end = bytes.indexOf(NEWLINE, carried); end >= 0; end = bytes.indexOf(NEWLINE, start)) {
      yield { bytes, start, end, hasNewline: true };
      start = end + 1;
    }
    carried = bytes.length - start;
    if (count === 0) {
      if (carried > 0) yield { bytes, start, end: bytes.length, hasNewline: false };
      return;
    }
    if (carried > lineBytesMax) throw new LineTooLongError();
    if (carried * 2 > chunk.length) chunk = Buffer.allocUnsafeSlow(chunk.length * 2);
    chunk.set(bytes.subarray(start));
  }
}
