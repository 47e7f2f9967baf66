/**
 * The ready messages of one consumer, in the order in which they are delivered. A message that waits for its
 * key's rate is held aside. All times are on the core's monotonic clock.
 *
 * The queue is first in, first out, so order keys take turns. Two kinds of messages need not wait for a rotation:
 * - A released message has had its turn without starting, and goes first.
 * - A message that has become due, such as a retry, gets an early turn. Those are limited, so that failing keys
 *   cannot starve the others. The message also keeps its regular place.
 *
 * Two rules save reads from the disk:
 * - If the first message is on disk, all are sorted by seq. That sweep loads each block once. Messages that
 *   become ready later stay behind it, and none starves.
 * - Equal turns let the keys of a backlog drift apart, until each delivery loads a block. So instead of a
 *   message on disk, the key that is furthest behind gets an extra turn. A sweep has at most as many extra
 *   turns as messages, and a key that has just joined gets them first. Early turns count among them.
 */

import { DueQueue } from '../../core/due-queue.ts';
import type { MeteredLog } from '../search/metered-log.ts';
import type { OpenMessage } from '../table/state.ts';

/** The early turns for each regular turn. Those of one rotation may be taken at once. */
const EARLY_TURN_RATIO = 1 / 2;
/** The share of a sweep's extra turns that only early turns may use. */
const EARLY_RESERVE_SHARE = 1 / 16;

export class ReadyQueue {
  /** When each message became ready. */
  #since = new Map<OpenMessage, number>();
  readonly #held = new DueQueue<OpenMessage>(({ seq }) => seq);
  /** The messages that are left of the current sweep. */
  #sweep = new Set<OpenMessage>();
  /** The messages that may get an extra turn: those of new keys, and then the others, each by seq. */
  readonly #candidates = new DueQueue<OpenMessage>(({ seq }) => seq);
  #extraTurnsLeft = 0;
  #earlyReserve = 0;
  #earlyTurnsSinceSweep = 0;
  /** The messages that may get an early turn, in batches. Like a sweep, each batch is sorted by seq. */
  readonly #early = new DueQueue<OpenMessage>(({ seq }) => seq);
  /** The batch that has had no turn yet, which further messages join. */
  #earlyBatch = 0;
  /** The early turns that regular turns have not made up for yet. */
  #earlyDebt = 0;
  /** The messages that go before all others. */
  readonly #front = new DueQueue<OpenMessage>(({ seq }) => seq);
  #movesToFront = 0;
  #first: OpenMessage | undefined;
  /** Stands behind `#first`. A new iterator would step over the slots of all deleted messages. */
  #iterator: Iterator<OpenMessage, undefined> | undefined;
  #busySince = 0;

  /** Without the held messages. */
  get size(): number {
    return this.#since.size;
  }

  /** Since when a message has always been ready. Meaningless while the queue is empty. */
  get busySince(): number {
    return this.#busySince;
  }

  /** When `release` is next due. */
  get timerAt(): number {
    return Math.ceil(this.#held.nextDueAt);
  }

  /** When the message became ready, or will be released; undefined if it is not queued. */
  findSince(message: OpenMessage): number | undefined {
    return this.#since.get(message) ?? this.#held.get(message);
  }

  add(message: OpenMessage, since: number): void {
    this.#busySince = this.size === 0 ? since : Math.min(this.#busySince, since);
    this.#since.set(message, since);
  }

  /** Records that a queued message became ready earlier. It keeps its place. */
  backdate(message: OpenMessage, since: number): void {
    this.#busySince = Math.min(this.#busySince, since);
    this.#since.set(message, since);
  }

  /** Call when a new master has queued its messages. It does not know how long the workers have been busy. */
  markInherited(): void {
    this.#busySince = Number.NEGATIVE_INFINITY;
  }

  /** Call for a queued message that a consumer with `orderBy` has just opened. */
  allowExtraTurn(message: OpenMessage, { isNewKey }: { readonly isNewKey: boolean }): void {
    this.#candidates.set(message, isNewKey ? 0 : 1);
  }

  /** Call for a queued message of a consumer with `orderBy` that has just become due. */
  allowEarlyTurn(message: OpenMessage): void {
    this.#early.set(message, this.#earlyBatch);
  }

  /** The highest priority goes first. Messages with priority 0 follow in the order of the calls. */
  moveToFront(message: OpenMessage, priority: number): void {
    this.#movesToFront += 1;
    this.#front.set(message, priority > 0 ? -priority : this.#movesToFront);
  }

  delete(message: OpenMessage): void {
    this.#countTurn(message);
    // An iterator that does not advance would keep the map's outgrown tables alive.
    if (message !== this.#first || this.size === 1) this.#iterator = undefined;
    this.#first = undefined;
    this.#sweep.delete(message);
    this.#front.delete(message);
    this.#early.delete(message);
    this.#candidates.delete(message);
    if (!this.#since.delete(message)) this.#held.delete(message);
  }

  #countTurn(message: OpenMessage): void {
    if (message === this.#first) {
      this.#earlyDebt = Math.max(0, this.#earlyDebt - EARLY_TURN_RATIO);
      return;
    }
    const isEarlyTurn = message === this.#early.first;
    if (isEarlyTurn) {
      this.#earlyDebt += 1;
      if (this.#sweep.size === 0) this.#earlyTurnsSinceSweep += 1;
      this.#earlyBatch = this.#early.nextDueAt + 1;
    }
    const isExtraTurn = isEarlyTurn || message === this.#candidates.first;
    if (isExtraTurn) this.#extraTurnsLeft -= 1;
  }

  hold(message: OpenMessage, until: number): void {
    this.delete(message);
    this.#held.set(message, until);
  }

  /** Queues the held messages that are due at `dueBy`. */
  release(now: number, dueBy = now): void {
    const held = this.#held;
    while (held.size > 0 && held.nextDueAt <= dueBy) {
      const since = Math.min(held.nextDueAt, now);
      const message = held.takeDue(dueBy) as OpenMessage;
      this.add(message, since);
      this.allowEarlyTurn(message);
    }
  }

  /** The message to deliver next. It stays the same until the queue or the cache of blocks changes. */
  pick(log: MeteredLog): OpenMessage | undefined {
    if (this.size === 0) return undefined;
    if (this.#front.size > 0) return this.#front.first;
    this.#iterator ??= this.#since.keys();
    this.#first ??= this.#iterator.next().value as OpenMessage;
    if (this.#isEarlyTurnDue(this.#first)) return this.#early.first;
    if (log.isLoaded(this.#first.seq)) return this.#first;
    if (this.#sweep.size === 0) {
      this.#beginSweep(log);
      return this.pick(log);
    }
    const hasExtraTurn = this.#extraTurnsLeft > this.#earlyReserve;
    return hasExtraTurn ? (this.#candidates.first ?? this.#first) : this.#first;
  }

  #isEarlyTurnDue(first: OpenMessage): boolean {
    if (this.#early.size === 0 || this.#early.get(first) !== undefined) return false;
    if (this.#sweep.size > 0 && this.#extraTurnsLeft <= 0) return false;
    return this.#earlyDebt + 1 <= EARLY_TURN_RATIO * (this.size - this.#early.size);
  }

  #beginSweep(log: MeteredLog): void {
    log.countVisits(this.size);
    this.#since = new Map([...this.#since].sort(([a], [b]) => a.seq - b.seq));
    this.#sweep = new Set(this.#since.keys());
    this.#extraTurnsLeft = this.size;
    // Messages of this sweep have already waited for the early turns of the last rotation.
    this.#extraTurnsLeft -= Math.min(this.#earlyTurnsSinceSweep, EARLY_TURN_RATIO * this.size);
    this.#earlyTurnsSinceSweep = 0;
    this.#earlyReserve = Math.floor(EARLY_RESERVE_SHARE * this.size);
    this.#first = undefined;
    this.#iterator = undefined;
  }
}
