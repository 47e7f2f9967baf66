/** Groups the entries of a tail into batches, so that a read model needs one transaction for many. */
import type { CancelScope } from '../cancel-scope.ts';
import type { TailBatchOptions } from '../options.ts';
import type { TailBatch, TailEntry } from '../responses.ts';
import type { BatchEnd } from './tail.ts';

const DEFAULT_MAX = 1000;
/** A batch ends once its messages have this many characters. */
const BATCH_LENGTH_MAX = 16 * 1024 * 1024;
/** The shortest time before an empty batch, from the start or from the previous empty batch. */
const EMPTY_INTERVAL_MS = 1000;

/** @throws RangeError for an invalid `max`; the errors of the tail, after the entries before them */
export async function* collectBatches(
  steps: AsyncIterable<TailEntry | BatchEnd>,
  scope: CancelScope,
  { max = DEFAULT_MAX, tags, after, from = 1 }: TailBatchOptions,
): AsyncGenerator<TailBatch, void> {
  if (!Number.isInteger(max) || max < 1)
    throw new RangeError(`max must be an integer from 1; got ${max}`);
  let entries: TailEntry[] = [];
  let length = 0;
  let position = after ?? String(from - 1);
  let emptyAt = performance.now();
  for await (const step of steps) {
    if ('seq' in step) {
      entries.push(step);
      length += step.message.length;
      // An event may have no id, as behind a proxy.
      position = step.id || String(step.seq);
      if (entries.length < max && length < BATCH_LENGTH_MAX) continue;
    } else {
      const searched = step.searched ?? position;
      if (entries.length === 0) {
        const hasMoved = Number.parseInt(searched, 10) !== Number.parseInt(position, 10);
        const now = performance.now();
        if (tags === undefined || !hasMoved || now - emptyAt < EMPTY_INTERVAL_MS) continue;
        emptyAt = now;
      }
      position = searched;
    }
    scope.throwIfOver();
    yield { entries, position };
    entries = [];
    length = 0;
  }
}
