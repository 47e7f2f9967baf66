/**
 * What is on stdin, in parts that can be read again: so all lines of a part are known to be good before one of them is
 * appended. A file is one part, whatever its size. Of a pipe a part is what comes without a pause, as from `cat`: a line
 * that comes alone does not wait for the next ones.
 */
import { createReadStream, fstatSync, readSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError, EXIT } from './failures.ts';

/** What ends a part of a pipe: a pause, or a number of bytes. */
export const PART_END = { pauseMs: 100, bytes: 16 * 1024 * 1024 } as const;

const STDIN = 0;

export interface Part {
  /** Reads it from its beginning. */
  chunks(): AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  /** Whether the input ends with it. */
  readonly isLast: boolean;
}

/** Whether stdin is a file; throws a CommandError for a folder, which would be read as nothing. */
export function isFile(): boolean {
  const found = fstatSync(STDIN);
  if (found.isDirectory()) throw new CommandError('stdin is a folder', EXIT.badInput);
  return found.isFile();
}

/** The parts of stdin; the signal ends the reading of a file. */
export async function* partsOfInput(signal: AbortSignal): AsyncGenerator<Part> {
  if (isFile()) yield fileOnStdin(signal);
  else yield* partsOf(process.stdin);
}

/** The parts of a stream that can be read once. */
export async function* partsOf(stream: AsyncIterable<Uint8Array>): AsyncGenerator<Part> {
  const source = stream[Symbol.asyncIterator]();
  let next = source.next();
  for (let isLast = false; !isLast; ) {
    const chunks: Uint8Array[] = [];
    let bytes = 0;
    do {
      const { done, value } = await next;
      isLast = done === true;
      if (isLast) break;
      chunks.push(value);
      bytes += value.length;
      next = source.next();
    } while ((await isSoon(next)) && bytes < PART_END.bytes);
    yield { chunks: () => chunks, isLast };
  }
}

async function isSoon(event: Promise<unknown>): Promise<boolean> {
  const pause = new AbortController();
  const over = sleep(PART_END.pauseMs, false, { signal: pause.signal }).catch(() => false);
  return Promise.race([event.then(() => true), over]).finally(() => pause.abort());
}

/** What is left of a file, of which a shell may have read the first lines. */
function fileOnStdin(signal: AbortSignal): Part {
  // Not `process.stdin`, which on Bun leaves the position as it is.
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

/** How far a file on stdin has been read whose end was reached: node cannot ask for it. */
function positionOfStdin(): number {
  const later = Buffer.alloc(64 * 1024);
  let bytes = 0;
  for (;;) {
    const { size } = fstatSync(STDIN);
    const count = readSync(STDIN, later);
    // It may grow meanwhile; its size is the position if nothing follows.
    if (count === 0) return size - bytes;
    bytes += count;
  }
}
