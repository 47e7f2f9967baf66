/**
 * Divides a read into transactions that never end inside an atomic append. Nodes do not report where an append
 * ends, but its entries share their time, and a committed read never ends inside an append that has a key.
 */
import type { CurrentBatch } from '../../client/read/read-current.ts';
import type { Entry } from '../../client/responses.ts';
import type { Checkpoint } from './checkpoint-store.ts';

const BATCH_CHARACTERS_MAX = 16_000_000;
/** Far above any append. Entries also share a time after the master's clock was set back, until it catches up. */
const GROUP_ENTRIES_MAX = 50_000;
const GROUP_CHARACTERS_MAX = 256_000_000;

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
  let groups: Entry[][] = [];
  let count = 0;
  let characters = 0;
  let position = '0';
  for await (const { entries, end } of read) {
    position = end;
    for (const entry of entries) {
      const group = groups.at(-1) ?? [];
      const last = group.at(-1);
      const isSameTime = last !== undefined && last.time === entry.time;
      const isFull = isSameTime
        ? group.length >= GROUP_ENTRIES_MAX || characters >= GROUP_CHARACTERS_MAX
        : count >= max || characters >= BATCH_CHARACTERS_MAX;
      if (isFull && last !== undefined) {
        if (isSameTime) onSplit(last.seq);
        yield { groups, end: { seq: last.seq, position }, isLast: false };
        groups = [];
        count = 0;
        characters = 0;
      }
      if (isSameTime && !isFull) group.push(entry);
      else groups.push([entry]);
      count += 1;
      characters += entry.message.length;
    }
  }
  yield { groups, end: { seq: Number.parseInt(position, 10), position }, isLast: true };
}
