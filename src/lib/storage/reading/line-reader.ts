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
export function* linesOf(
  disk: Disk,
  fd: number,
  buffer: Buffer,
  lineBytesMax = LINE_BYTES_MAX,
): Generator<Line> {
  let room = buffer;
  /** The length of the partial line at the start of `chunk`. */
  let kept = 0;
  for (let position = 0; ; ) {
    const count = disk.readSync(fd, room, kept, room.length - kept, position);
    position += count;
    const bytes = room.subarray(0, kept + count);
    let start = 0;
    for (let end = bytes.indexOf(NEWLINE, kept); end >= 0; end = bytes.indexOf(NEWLINE, start)) {
      yield { bytes, start, end, hasNewline: true };
      start = end + 1;
    }
    kept = bytes.length - start;
    if (count === 0) {
      if (kept > 0) yield { bytes, start, end: bytes.length, hasNewline: false };
      return;
    }
    if (kept > lineBytesMax) throw new LineTooLongError();
    if (kept * 2 > room.length) room = Buffer.allocUnsafeSlow(room.length * 2);
    room.set(bytes.subarray(start));
  }
}
