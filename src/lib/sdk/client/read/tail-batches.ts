/** Groups the entries of a tail into batches, so that a read model needs one transaction for many. */
import type { CancelScope } from '../cancel-scope.ts';
import type { TailBatchOptions } from '../options.ts';
import type { LogReset, TailBatch, TailEntry } from '../responses.ts';
import { emitWarning } from '../stall-warning.ts';
import { Batcher } from './batcher.ts';
import type { BatchStep } from './tail.ts';

const DEFAULT_MAX = 1000;
/** The shortest time before an empty batch, from the start or from the previous empty batch. */
const EMPTY_INTERVAL_MS = 1000;

/** @throws RangeError for an invalid `max`; the errors of the tail, after the whole appends before them */
export async function* collectBatches(
  steps: AsyncIterable<BatchStep>,
  scope: CancelScope,
  { max = DEFAULT_MAX, tags, after, from = 1 }: TailBatchOptions,
): AsyncGenerator<TailBatch, void> {
  if (!Number.isInteger(max) || max < 1)
    throw new RangeError(`max must be an integer from 1; got ${max}`);
  const batcher = new Batcher<TailEntry>(max, warnOfSplit);
  let position = after ?? String(from - 1);
  let emptyAt = performance.now();
  for await (const step of steps) {
    let groups: TailEntry[][] | null;
    if ('seq' in step) groups = batcher.add(step);
    else if ('reset' in step) groups = takeWholeAppends(batcher, step.reset);
    else groups = batcher.take();
    if (groups === null) continue;
    const entries = groups.flat();
    const last = entries.at(-1);
    // An event may have no id, as behind a proxy.
    if (last !== undefined) position = last.id || String(last.seq);
    const searched = ('searched' in step ? step.searched : null) ?? position;
    if (last === undefined) {
      const hasMoved = Number.parseInt(searched, 10) !== Number.parseInt(position, 10);
      const now = performance.now();
      if (tags === undefined || !hasMoved || now - emptyAt < EMPTY_INTERVAL_MS) continue;
      emptyAt = now;
    }
    position = searched;
    scope.throwIfOver();
    yield { entries, position };
  }
}

/** The last group of an interrupted tail may lack entries. It waits for the next connection, or is lost in the reset. */
function takeWholeAppends(batcher: Batcher<TailEntry>, reset: LogReset | null): TailEntry[][] {
  const groups = batcher.take();
  const open = groups.pop() ?? [];
  if (reset === null) for (const entry of open) batcher.add(entry);
  // The tail does not repeat the entries before a truncation.
  else if (reset.reason === 'cut') groups.push(open.filter(({ seq }) => seq < reset.from));
  return groups;
}

function warnOfSplit(seq: number): void {
  emitWarning(
    `a batch of tailBatches may end inside an append at seq ${seq}, because too many entries have the same time. Check whether the master's clock was set back`,
  );
}
