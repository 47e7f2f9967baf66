/**
 * Reads stdin in replayable parts, so that all lines of a part can be validated before any of them
 * is appended. A file is one part, whatever its size. For a pipe, a part is the data that arrives
 * without a pause, as from `cat`, so a single line is not delayed until more input arrives.
 */
import { createReadStream, fstatSync, readSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError, EXIT } from './errors.ts';

/** A part of a pipe ends after a pause this long, or at this size. */
export const PART_END = { pauseMs: 100, bytes: 16 * 1024 * 1024 } as const;

const STDIN = 0;

export interface Part {
  /** Reads the part from its start. May be called repeatedly. */
  chunks(): AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  /** Whether this is the last part of the input. */
  readonly isLast: boolean;
}

/**
 * Whether stdin is a regular file. Throws a CommandError for a directory, which would otherwise
 * read as empty.
 */
export function isFile(): boolean {
  const stats = fstatSync(STDIN);
  if (stats.isDirectory()) throw new CommandError('stdin is a directory', EXIT.badInput);
  return stats.isFile();
}

/** The parts of stdin. `signal` aborts the reading of a file. */
export async function* partsOfInput(signal: AbortSignal): AsyncGenerator<Part> {
  if (isFile()) yield fileOnStdin(signal);
  else yield* bufferParts(process.stdin);
}

/** Buffers a non-seekable stream into parts. */
export async function* bufferParts(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Part> {
  const source = stream[Symbol.asyncIterator]();
  let next = source.next();
  for (let isLast = false; !isLast;) {
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    do {
      const { done, value } = await next;
      isLast = done === true;
      if (isLast) break;
      chunks.push(value);
      bytes += value.length;
      next = source.next();
    } while ((await settlesBeforePause(next)) && bytes < PART_END.bytes);
    yield { chunks: () => chunks, isLast };
  }
}

async function settlesBeforePause(event: Promise<unknown>): Promise<boolean> {
  const pause = new AbortController();
  const timeout = sleep(PART_END.pauseMs, false, { signal: pause.signal }).catch(() => false);
  return Promise.race([event.then(() => true), timeout]).finally(() => pause.abort());
}

/**
 * The rest of the file on stdin, from its current offset: the shell may already have consumed some
 * lines.
 */
function fileOnStdin(signal: AbortSignal): Part {
  // Not `process.stdin`, which does not advance the file offset on Bun.
  const options = { fd: STDIN, autoClose: false, signal };
  let range: { readonly start: number; readonly end: number } | null = null;
  async function* chunks(): AsyncGenerator<Uint8Array> {
    if (range !== null && range.end < range.start) return;
    const stream = createReadStream('', { ...options, ...range });
    yield* stream;
    if (range !== null) return;
    const position = positionOfStdin();
    range = { start: position - stream.bytesRead, end: position - 1 };
  }
  return { chunks, isLast: true };
}

/**
 * The file offset of stdin after it has been read to EOF. Node has no `lseek`, so the offset is
 * derived from the size.
 */
function positionOfStdin(): number {
  const buffer = Buffer.alloc(64 * 1024);
  let bytes = 0;
  for (;;) {
    const { size } = fstatSync(STDIN);
    const count = readSync(STDIN, buffer);
    // The file may still be growing. Its size equals the offset only when a read returns nothing.
    if (count === 0) return size - bytes;
    bytes += count;
  }
}
