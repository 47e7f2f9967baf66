/**
 * Runs the searches of a request's conditions in steps, before the master places its appends. Each
 * search runs until it needs a cold block. The blocks are then loaded newest first, the direction
 * of the searches, so that all conditions share each load.
 */
import { BlockQueue, type Step } from '../log/block-queue.ts';
import { unlessDamaged } from '../log/cold-log.ts';
import type { Log } from '../log/log.ts';
import type { Condition } from './condition.ts';

/**
 * A pass searches the entries that were appended during the previous one. The second pass is the
 * last, unless it leaves entries that are already cold. The master checks whatever remains.
 */
export const PASSES_MAX = 8;

export class ConditionSearch {
  readonly #log: Log;
  readonly #conditions: readonly Condition[];
  /** The searches that do not wait for a block. */
  #ready: Condition[] = [];
  readonly #blocks = new BlockQueue<Condition>('descending');
  /** The block that was requested last; 0 for none. */
  #loaded = 0;
  #passes = 0;
  /** The log's length and truncations when the current pass began. */
  #length = 0;
  #truncations = 0;

  constructor(log: Log, conditions: readonly (Condition | null)[]) {
    this.#log = log;
    this.#conditions = conditions.filter((condition) => condition !== null);
    this.#beginPass();
  }

  /** Does one step of one search. */
  step(): Step {
    const condition = this.#ready.pop();
    if (condition !== undefined) {
      unlessDamaged(
        () => this.#advance(condition),
        // The master reports the damage, unless the append turns out to be a duplicate.
        (damage) => condition.fail(damage),
      );
    }
    if (this.#ready.length > 0) return 'more';
    const next = this.#blocks.take();
    if (next !== null) {
      [this.#loaded, this.#ready] = next;
      return this.#loaded;
    }
    if (!this.#needsPass) return 'done';
    this.#beginPass();
    return 'more';
  }

  #advance(condition: Condition): void {
    const block = condition.findNextBlock(this.#log);
    if (block !== null && block !== this.#loaded) this.#blocks.add(block, condition);
    else if (!condition.searchStep(this.#log)) this.#ready.push(condition);
  }

  get #needsPass(): boolean {
    const { length, coldLength, truncations } = this.#log;
    if (this.#passes === PASSES_MAX) return false;
    if (coldLength > this.#length || truncations !== this.#truncations) return true;
    return this.#passes === 1 && length > this.#length;
  }

  #beginPass(): void {
    this.#passes += 1;
    this.#length = this.#log.length;
    this.#truncations = this.#log.truncations;
    this.#loaded = 0;
    this.#ready = [...this.#conditions];
  }
}
