/** The committed entries that match a filter. An update reads only the new ones, where that is safe. */
import { continuesPosition } from '../../../protocol/reads/event-id-format.ts';
import { TrimmedError } from '../errors.ts';
import type { Entry } from '../responses.ts';
import type { ReadEnd } from './read-failover.ts';

/** Streams the matches from a seq on, or from the start of the log. */
type ReadMatches = (
  from: number | null,
  onResponse: (end: ReadEnd) => void,
) => AsyncIterable<Entry>;

export class MatchHistory {
  #entries: readonly Entry[] = [];
  #end: ReadEnd = { position: '0', start: 1 };

  get end(): ReadEnd {
    return this.#end;
  }

  /** The caller may change the copies. */
  copyEntries(): Entry[] {
    return this.#entries.map((entry) =>
      entry.tags === undefined ? { ...entry } : { ...entry, tags: entry.tags.slice() },
    );
  }

  /** Returns whether the matches differ by more than a trim. After an error, they are unchanged. */
  async update(read: ReadMatches): Promise<boolean> {
    const collect = async (from: number | null) => {
      const result = { entries: [] as Entry[], end: this.#end };
      const reading = read(from, (end) => {
        result.end = end;
      });
      for await (const entry of reading) result.entries.push(entry);
      return result;
    };
    const { position } = this.#end;
    // A bare seq names no log, so no read could be shown to continue it.
    const added = position.includes('-')
      ? await collect(Number.parseInt(position, 10) + 1).catch(ignoreTrimmed)
      : null;
    const isContinued = added !== null && continuesPosition(added.end.position, position);
    const { entries, end } = isContinued ? added : await collect(null);
    const retained = this.#entries.filter(({ seq }) => seq >= end.start);
    this.#entries = isContinued ? retained.concat(entries) : entries;
    this.#end = end;
    return isContinued ? entries.length > 0 : !areSameEntries(retained, entries);
  }
}

function ignoreTrimmed(error: unknown): null {
  if (error instanceof TrimmedError) return null;
  throw error;
}

function areSameEntries(left: readonly Entry[], right: readonly Entry[]): boolean {
  const isSame = (entry: Entry, at: number) => JSON.stringify(entry) === JSON.stringify(right[at]);
  return left.length === right.length && left.every(isSame);
}
