/**
 * The ready messages of one consumer, in the order in which they are delivered. A message that waits for its
 * key's rate is held aside. All times are on the core's monotonic clock.
 */

import { DueQueue } from '../core/due-queue.ts';
import type { MeteredLog } from './metered-log.ts';
import type { OpenMessage } from './state.ts';

export class ReadyQueue {
  /** When each message became ready. */
  #since = new Map<OpenMessage, number>();
  readonly #held = new DueQueue<OpenMessage>(({ seq }) => seq);
  /** The last of the messages that were sorted by seq; null once it has left them. */
  #lastSorted: OpenMessage | null = null;
  #first: OpenMessage | undefined;
  /** Stands behind `#first`. A new iterator would step over the slots of all deleted messages. */
  #iterator: Iterator<OpenMessage, undefined> | undefined;

  /** Without the held messages. */
  get size(): number {
    return this.#since.size;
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
    this.#since.set(message, since);
  }

  delete(message: OpenMessage): void {
    if (message === this.#lastSorted) this.#lastSorted = null;
    // An iterator that does not advance would keep the map's outgrown tables alive.
    if (message !== this.#first || this.size === 1) this.#iterator = undefined;
    this.#first = undefined;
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

  /**
   * The message that has been ready for longest. If it is on disk, the messages are first sorted, so that each
   * block is loaded once. Those that become ready later stay behind them, and none starves.
   */
  pick(log: MeteredLog): OpenMessage | undefined {
    if (this.size === 0) return undefined;
    this.#iterator ??= this.#since.keys();
    this.#first ??= this.#iterator.next().value as OpenMessage;
    if (this.#lastSorted !== null || log.isLoaded(this.#first.seq)) return this.#first;
    const sorted = [...this.#since].sort(([a], [b]) => a.seq - b.seq);
    log.countVisits(sorted.length);
    this.#since = new Map(sorted);
    [this.#lastSorted] = sorted.at(-1) as [OpenMessage, number];
    this.#first = undefined;
    this.#iterator = undefined;
    return this.pick(log);
  }
}
