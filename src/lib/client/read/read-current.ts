/** A linearizable read of a filter's matches that waits through outages, for state that a program caches. */
import type { CancelScope } from '../cancel-scope.ts';
import { isRetryable } from '../errors.ts';
import { type CallOptions, resolveRange } from '../options.ts';
import type { Entry } from '../responses.ts';
import type { NodePool } from '../routing/node-pool.ts';
import type { TagFilter } from '../tags.ts';
import type { Transport } from '../transport.ts';
import { readEntries } from './read-failover.ts';

const BATCH_ENTRIES_MAX = 1000;
const BATCH_CHARACTERS_MAX = 1_000_000;

export interface CurrentOptions extends CallOptions {
  /** Only the entries that match this filter. */
  readonly tags: TagFilter;
  /** The first seq; default 1. */
  readonly from?: number | undefined;
}

export interface CurrentBatch {
  readonly entries: Entry[];
  /** The position at which the whole read ends. It changes if the read is retried. */
  readonly end: string;
  /** The first retained seq. */
  readonly start: number;
}

/** Yields at least one batch. */
export async function* readCurrent(
  transport: Transport,
  { urls, masterReads }: NodePool,
  scope: CancelScope,
  { tags, from = 1 }: CurrentOptions,
): AsyncGenerator<CurrentBatch, void> {
  const retries = transport.retries(urls, scope, 'readCurrent');
  for (let next = from; ; ) {
    const range = resolveRange(
      { tags, from: next, readConcern: 'linearizable' },
      { seq: 0, logId: null },
    );
    let extent = { end: '', start: 1 };
    let entries: Entry[] = [];
    let characters = 0;
    const reading = readEntries(transport, { urls, reads: masterReads }, scope, range, (end) => {
      retries.stallWarning?.suspend();
      extent = { end: end.position, start: end.start };
    });
    try {
      for await (const entry of reading) {
        characters += entry.message.length;
        if (entries.push(entry) < BATCH_ENTRIES_MAX && characters < BATCH_CHARACTERS_MAX) continue;
        next = entry.seq + 1;
        yield { entries, ...extent };
        entries = [];
        characters = 0;
      }
      yield { entries, ...extent };
      return;
    } catch (error) {
      scope.throwIfOver();
      if (!isRetryable(error)) throw error;
      await retries.pause(scope, error);
    }
  }
}
