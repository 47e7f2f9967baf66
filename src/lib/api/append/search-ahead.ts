/**
 * Runs the searches of an append's conditions before the master places it, so that a long search
 * does not stall the node. The core then checks only the entries that were appended meanwhile.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { unlessDamaged } from '../../core/log/cold-log.ts';
import type { Log } from '../../core/log/log.ts';
import type { Condition } from '../../core/tags/condition.ts';
import { SEARCH_SLICE_MS } from '../limits.ts';

export class SearchAhead {
  readonly #log: Log;
  readonly #conditions: readonly (Condition | null)[];
  /** The index of the condition that is being searched. */
  #next = 0;

  constructor(log: Log, conditions: readonly (Condition | null)[]) {
    this.#log = log;
    this.#conditions = conditions;
  }

  /** Searches for one time slice. Returns whether all conditions are done. */
  runSlice(): boolean {
    const endAt = performance.now() + SEARCH_SLICE_MS;
    const step = () => this.#conditions[this.#next]?.searchStep(this.#log) ?? true;
    while (this.#next < this.#conditions.length) {
      if (performance.now() > endAt) return false;
      // The core reports the damage, unless the append turns out to be a duplicate.
      if (unlessDamaged(step, () => true)) this.#next += 1;
    }
    return true;
  }

  /** Finishes the searches, and repeats them for the entries that were appended during that time. */
  async finish(isCancelled: () => boolean): Promise<void> {
    for (let round = 0; round < 2; round += 1) {
      while (!isCancelled() && !this.runSlice()) await nextTurn();
      this.#next = 0;
    }
  }
}
