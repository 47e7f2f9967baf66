/** Groups messages into appends. Of a file no more is in memory than a batch and the longest message of a node. */
import type { Part } from './input.ts';
import { InputLines } from './lines.ts';

/** Messages in one append, and characters of them unless one alone has more. */
export const BATCH_MESSAGES = 1000;
export const BATCH_LENGTH = 1024 * 1024;

/** Messages that come together, for to await each would take most of the time; null ends a batch. */
type Group = Iterable<string> | null;

/** The messages in batches, in order. */
export async function* batchesOf(groups: AsyncIterable<Group> | Group[]): AsyncGenerator<string[]> {
  const batch: string[] = [];
  let length = 0;
  for await (const group of groups) {
    for (const message of group ?? []) {
      const isFull = batch.length === BATCH_MESSAGES || length + message.length > BATCH_LENGTH;
      if (isFull && batch.length > 0) yield batch.splice(0);
      length = (batch.length === 0 ? 0 : length) + message.length;
      batch.push(message);
    }
    if (group === null && batch.length > 0) yield batch.splice(0);
  }
  if (batch.length > 0) yield batch;
}

/**
 * The lines of an input. An empty line is a message as well; the last line may lack its end.
 * @param isFixed whether the same input makes the same batches each time. Else a batch ends with its part, so that no
 *   line waits for the next ones
 * @throws CommandError for a line that is no text or too long, before any line of its part
 */
export async function* linesOf(
  parts: AsyncIterable<Part>,
  isFixed: boolean,
): AsyncGenerator<Group> {
  const [checked, lines] = [new InputLines(), new InputLines()];
  for await (const part of parts) {
    for await (const some of linesIn(part, checked)) for (const _ of some);
    yield* linesIn(part, lines);
    if (!isFixed) yield null;
  }
}

async function* linesIn(part: Part, reader: InputLines): AsyncGenerator<Iterable<string>> {
  for await (const chunk of part.chunks()) yield reader.push(chunk);
  if (part.isLast) yield reader.end();
}
