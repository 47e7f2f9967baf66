/** Divides a read into transactions that never end inside an atomic append. */
import { Batcher } from '../../client/read/batcher.ts';
import type { CurrentBatch } from '../../client/read/read-current.ts';
import type { Entry } from '../../client/responses.ts';
import type { Checkpoint } from './checkpoint-store.ts';

export interface Batch {
  /** Each group has the entries of one time, and so whole appends. Only the last batch may have none. */
  readonly groups: readonly (readonly Entry[])[];
  readonly end: Checkpoint;
  readonly isLast: boolean;
}

/**
 * @param max a batch ends with the group in which it reaches this many entries
 * @param onSplit called with the seq after which a group is split, because it is too large
 */
export async function* collectBatches(
  read: AsyncIterable<CurrentBatch>,
  max: number,
  onSplit: (seq: number) => void,
): AsyncGenerator<Batch> {
  const batcher = new Batcher<Entry>(max, onSplit);
  let position = '0';
  let seq = 0;
  for await (const { entries, end } of read) {
    position = end;
    for (const entry of entries) {
      const groups = batcher.add(entry);
      if (groups !== null) yield { groups, end: { seq, position }, isLast: false };
      seq = entry.seq;
    }
  }
  const end = { seq: Number.parseInt(position, 10), position };
  yield { groups: batcher.take(), end, isLast: true };
}
