/**
 * Groups messages into batches. Memory use is bounded by one batch plus the largest message that a
 * node accepts.
 */
import type { Part } from './input.ts';
import { InputLines } from './lines.ts';

/**
 * The limits of a batch, in messages and in characters. A longer message forms a batch of its own.
 */
export const BATCH_MESSAGES = 1000;
export const BATCH_LENGTH = 1024 * 1024;

/**
 * Messages are passed in groups, because an `await` per message would dominate the run time. Null
 * ends the current batch.
 */
type Group = Iterable<string> | null;

/** Splits the messages into batches, in order. */
export async function* splitIntoBatches(
  groups: AsyncIterable<Group> | Group[],
): AsyncGenerator<string[]> {
  const batch: string[] = [];
  let length = 0;
  for await (const group of groups) {
    for (const message of group ?? []) {
      if (length + message.length > BATCH_LENGTH && batch.length > 0) yield batch.splice(0);
      length = (batch.length === 0 ? 0 : length) + message.length;
      batch.push(message);
      if (batch.length === BATCH_MESSAGES) yield batch.splice(0);
    }
    if (group === null && batch.length > 0) yield batch.splice(0);
  }
  if (batch.length > 0) yield batch;
}

/**
 * Yields the lines of the input. An empty line is a message too, and the last line needs no
 * terminator.
 * @param isDeterministic whether the same input must always produce the same batches. Otherwise
 *   each part ends a batch, so that no line waits for further input
 * @param read counts the valid lines, which are read ahead of those that are yielded
 * @throws CommandError for a line that is invalid text or too long, before any line of its part is
 *   yielded
 */
export async function* readInputLines(
  parts: AsyncIterable<Part>,
  isDeterministic: boolean,
  read = { lines: 0 },
): AsyncGenerator<Group> {
  const checked = new InputLines();
  const lines = new InputLines();
  for await (const part of parts) {
    for await (const chunkLines of readPartLines(part, checked))
      for (const _ of chunkLines) read.lines += 1;
    yield* readPartLines(part, lines);
    if (!isDeterministic) yield null;
  }
}

async function* readPartLines(part: Part, reader: InputLines): AsyncGenerator<Iterable<string>> {
  for await (const chunk of part.chunks()) yield reader.push(chunk);
  if (part.isLast) yield reader.end();
}
