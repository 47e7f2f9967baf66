/**
 * The ready messages of one consumer, in the order in which they are delivered. A message that waits for its
 * key's rate is held aside. All times are on the core's monotonic clock.
 *
 * The queue is first in, first out, so order keys take turns. Two rules save reads from the disk:
 * - If the first message is on disk, all are sorted by seq. That sweep loads each block once. Messages that
 *   become ready later stay behind it, and none starves.
 * - Equal turns let the keys of a backlog drift apart, until each delivery loads a block. So instead of a
 *   message on disk, the key that is furthest behind gets an extra turn. A sweep has at most as many extra
 *   turns as messages, and a key that has just joined gets them first.
 */

import { DueQueue } from '../core/due-queue.ts';
import type { MeteredLog } from './metered-log.ts';
import type { OpenMessage } from './state.ts';

export class ReadyQueue {
  /** When each message became ready. */
  #since = new Map<OpenMessage, number>();
  readonly #held = new DueQueue<OpenMessage>(({ seq }) => seq);
  /** The messages that are left of the current sweep. */
  #sweep = new Set<OpenMessage>();
  /** The messages that may get an extra turn: those of new keys, and then the others, each by seq. */
  readonly #candidates = new DueQueue<OpenMessage>(({ seq }) => seq);
  #extraTurnsLeft = 0;
  /** The messages that go before all others. */
  readonly #front = new Set<OpenMessage>();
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

  /** A message that is queued already keeps its place. */
  add(message: OpenMessage, since: number): void {
    this.#busySince = this.size === 0 ? since : Math.min(this.#busySince, since);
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

  moveToFront(message: OpenMessage): void {
    this.#front.add(message);
  }

  delete(message: OpenMessage): void {
    const isExtraTurn = message !== this.#first && message === this.#candidates.first;
    if (isExtraTurn) this.#extraTurnsLeft -= 1;
    // An iterator that does not advance would keep the map's outgrown tables alive.
    if (message !== this.#first || this.size === 1) this.#iterator = undefined;
    this.#first = undefined;
    this.#sweep.delete(message);
    this.#front.delete(message);
    this.#candidates.delete(message);
    if (!this.#since.delete(message)) this.#held.delete(message);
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
      this.add(held.takeDue(dueBy) as OpenMessage, since);
    }
  }

  /** The message to deliver next. It stays the same until the queue or the cache of blocks changes. */
  pick(log: MeteredLog): OpenMessage | undefined {
    if (this.size === 0) return undefined;
    if (this.#front.size > 0) return this.#front.values().next().value;
    this.#iterator ??= this.#since.keys();
    this.#first ??= this.#iterator.next().value as OpenMessage;
    if (log.isLoaded(this.#first.seq)) return this.#first;
    if (this.#sweep.size === 0) {
      this.#beginSweep(log);
      return this.pick(log);
    }
    return this.#extraTurnsLeft > 0 ? (this.#candidates.first ?? this.#first) : this.#first;
  }

  #beginSweep(log: MeteredLog): void {
    log.countVisits(this.size);
    this.#since = new Map([...this.#since].sort(([a], [b]) => a.seq - b.seq));
    this.#sweep = new Set(this.#since.keys());
    this.#extraTurnsLeft = this.size;
    this.#first = undefined;
    this.#iterator = undefined;
  }
}
