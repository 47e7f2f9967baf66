/**
 * A consumer's position in the log: it finds the next match, and counts the matches ahead. Each match
 * is counted once, and subtracted when the position passes it, so the backlog is known without a search.
 */

import { BACKLOG_MAX } from '../../../protocol/consumers/limits.ts';
import { createFilter } from '../../../protocol/consumers/settings.ts';
import type { TagFilter } from '../../../protocol/tags/tags.ts';
import type { ConsumerState } from '../table/state.ts';
import type { MeteredLog } from './metered-log.ts';

/** The most matches that one step of a search returns. */
const STEP_MATCHES = 1024;

export class Cursor {
  /** Null if every message matches. */
  readonly filter: TagFilter | null;
  readonly #state: ConsumerState;
  readonly #onChange: () => void;
  /** The matches from `next` to `#searchedTo`, in reverse order. */
  #found: number[] = [];
  #searchedTo = 0;
  /** During a pause: no seq from `next` to before this one matches. */
  #peekedTo = 0;
  #peekedMatch: number | undefined;

  /** @param onChange is called before each change of `state` */
  constructor(state: ConsumerState, onChange: () => void) {
    this.filter = createFilter(state.settings);
    this.#state = state;
    this.#onChange = onChange;
  }

  /** The next match, once `count` has found one. */
  get nextMatch(): number {
    return Math.max(this.#state.next, this.#peekedTo);
  }

  /** Advances to the next match, and returns its seq. Searches no further than `to`. */
  seek(to: number, log: MeteredLog): number | undefined {
    const state = this.#state;
    if (this.filter === null) return state.next <= to ? state.next : undefined;
    while (this.#found.length === 0) {
      if (state.next > to) return undefined;
      const [seqs, searchedTo] = log.search(this.filter, state.next, to, STEP_MATCHES);
      this.#found = seqs.reverse();
      this.#searchedTo = searchedTo;
      this.#moveToFound();
    }
    return state.next;
  }

  /** Advances past the match that `seek` has returned. */
  pass(): void {
    const state = this.#state;
    this.#onChange();
    state.ahead = Math.max(0, state.ahead - 1);
    if (this.#found.pop() === undefined) state.next += 1;
    else this.#moveToFound();
  }

  /** Moves without examining the messages in between, so the matches must be counted again. */
  jumpTo(next: number): void {
    this.#onChange();
    Object.assign(this.#state, { next, countedTo: 0, ahead: 0 });
    this.#found = [];
    this.#peekedTo = 0;
  }

  /**
   * Extends the count to `committed`, or until it has `BACKLOG_MAX` matches. A paused consumer keeps its position,
   * because its filter at the resume may match the messages in between.
   */
  count(committed: number, log: MeteredLog): void {
    const state = this.#state;
    if (this.filter === null) return;
    if (!state.paused && this.seek(committed, log) === undefined) return;
    while (state.countedTo < committed && state.ahead < BACKLOG_MAX) {
      const from = Math.max(state.next, state.countedTo + 1);
      const [seqs, searchedTo] = log.search(this.filter, from, committed, BACKLOG_MAX);
      this.#onChange();
      state.ahead += seqs.length;
      state.countedTo = searchedTo;
    }
    if (state.paused && state.ahead > 0) this.#peek(this.filter, log);
  }

  #peek(filter: TagFilter, log: MeteredLog): void {
    const { countedTo } = this.#state;
    while (this.nextMatch !== this.#peekedMatch && this.nextMatch <= countedTo) {
      const [[match], searchedTo] = log.search(filter, this.nextMatch, countedTo, 1);
      this.#peekedTo = match ?? searchedTo + 1;
      this.#peekedMatch = match;
    }
  }

  #moveToFound(): void {
    const next = this.#found.at(-1) ?? this.#searchedTo + 1;
    if (next !== this.#state.next) this.#onChange();
    this.#state.next = next;
  }
}
