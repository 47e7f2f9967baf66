/** The committed entries that match a filter. An update reads only the new ones, where that is safe. */
import { continuesPosition } from '../../wire/event-id-format.ts';
import { TrimmedError } from '../errors.ts';
import type { Entry } from '../responses.ts';
import type { ReadEnd } from './read-failover.ts';

/** Streams the matches from a seq on, or from the start of the log. */
type ReadMatches = (from: number | null) => AsyncIterator<Entry, ReadEnd>;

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

  /**
   * Returns whether the matches differ by more than a trim. After an error, they are unchanged.
   * @param onResponse called when a node has begun to serve the read
   */
  async update(read: ReadMatches, onResponse?: () => void): Promise<boolean> {
    const collect = async (from: number | null) => {
      const reading = read(from);
      const entries: Entry[] = [];
      let step = await reading.next();
      onResponse?.();
      for (; !step.done; step = await reading.next()) entries.push(step.value);
      return { entries, end: step.value };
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
