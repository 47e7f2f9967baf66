/**
 * Finds and counts the unfinished matches of one consumer that are not open: those ahead of its cursor, and
 * those that wait for their order key. A restart replaces the cursor and the keys, so do not keep either.
 */

import type { TagFilter } from '../../../protocol/tags/tags.ts';
import type { DueTimes } from '../delivery/due-times.ts';
import { OrderKeys } from '../delivery/order-keys.ts';
import type { ConsumerState } from '../table/state.ts';
import { Cursor } from './cursor.ts';
import type { MeteredLog } from './metered-log.ts';

export class Matches {
  cursor: Cursor;
  /** Null without `orderBy`. */
  orderKeys: OrderKeys | null = null;
  /** Counts the changes after which the consumer's messages must be searched again. */
  moves = 0;
  readonly #state: ConsumerState;
  readonly #dueTimes: DueTimes;
  readonly #onChange: () => void;

  /** @param onChange is called for each change of `state` */
  constructor(state: ConsumerState, dueTimes: DueTimes, onChange: () => void) {
    this.#state = state;
    this.#dueTimes = dueTimes;
    this.#onChange = onChange;
    this.cursor = new Cursor(state, onChange);
    this.orderKeys = this.#createOrderKeys();
  }

  /** Null if every message matches. */
  get filter(): TagFilter | null {
    return this.cursor.filter;
  }

  /** The keys, if they have a rate limit. */
  get limitedKeys(): OrderKeys | null {
    return this.#state.settings.maxPerKeyPerMinute > 0 ? this.orderKeys : null;
  }

  /** The messages that wait for an open message of their key, as far as they are counted. */
  get waiting(): number {
    return this.orderKeys?.waiting ?? 0;
  }

  /** Whether `count` may have anything to do, now or after an append. */
  get needsCounting(): boolean {
    return this.filter !== null || (this.orderKeys !== null && this.#state.waiting === null);
  }

  /** Counts the part of the backlog up to `committed` that is not counted yet. */
  count(committed: number, log: MeteredLog): void {
    this.cursor.count(committed, log);
    if (this.orderKeys?.count(log)) this.#onChange();
  }

  /** The seq of this key's open message, if any. Requires `orderBy`. */
  findOpenSeq(key: string, log: MeteredLog): number | undefined {
    return (this.orderKeys as OrderKeys).findOpenSeq(key, log);
  }

  /** Call after the position or the filter in the state has been replaced. */
  restart(): void {
    this.cursor = new Cursor(this.#state, this.#onChange);
    this.#finishMove();
  }

  /** Searches again from `seq`. The consumer must have no open message. */
  restartAt(seq: number): void {
    this.cursor.jumpTo(seq);
    this.#state.waiting = 0;
    this.#finishMove();
  }

  #finishMove(): void {
    this.moves += 1;
    this.#dueTimes.forgetNextMatch();
    this.orderKeys = this.#createOrderKeys();
  }

  #createOrderKeys(): OrderKeys | null {
    const { orderBy } = this.#state.settings;
    return orderBy === null
      ? null
      : new OrderKeys(this.#state, orderBy, this.filter, this.orderKeys);
  }
}
