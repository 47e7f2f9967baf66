/**
 * The rate limits of one consumer, on the core's monotonic clock. Each delivery takes a slot, and slots are at
 * least one interval apart. Nothing here is replicated, so a new master assumes that every slot up to its
 * takeover is taken.
 */

import { RATE_KEYS_MAX } from '../../../protocol/consumers/limits.ts';
import type { ConsumerState } from '../table/state.ts';

/**
 * A delivery may use a slot that is this old, in ms, so that late timers and round trips do not lower the rate.
 * The manual allows 50 ms, which leaves the rest for the way to the handler.
 */
export const SLACK_MS = 30;
/** Keys whose interval has passed are freed at most this often, in ms. */
export const PRUNE_INTERVAL_MS = 1000;
/** The consumer still counts as limited for this long after a wait, in ms, because the next one follows. */
const LIMITED_MS = 1000;
const NEVER = Number.NEGATIVE_INFINITY;

export class RateLimits {
  readonly #state: ConsumerState;
  readonly #inheritedSlot: number;
  #lastSlot: number;
  /** The last slot of each key, in the order of the deliveries. */
  readonly #keySlots = new Map<string, number>();
  #pruneAt = NEVER;
  #isWaiting = false;
  /** The end of the current or last wait of the whole consumer. */
  #waitEnd = NEVER;

  /** @param inheritedSlot when this master took the consumer over; -Infinity for a new consumer */
  constructor(state: ConsumerState, inheritedSlot: number) {
    this.#state = state;
    this.#inheritedSlot = inheritedSlot;
    this.#lastSlot = inheritedSlot;
  }

  /** Whether the whole consumer waits. */
  get isWaiting(): boolean {
    return this.#isWaiting;
  }

  /** When `endWaitIfDue` is next due. */
  get timerAt(): number {
    return this.#isWaiting ? this.#waitEnd : Number.POSITIVE_INFINITY;
  }

  /** The number of keys in memory. */
  get keys(): number {
    return this.#keySlots.size;
  }

  /** Whether a pull has had to wait recently. */
  isLimiting(now: number): boolean {
    return now < this.#waitEnd + LIMITED_MS;
  }

  /** Whether the consumer may deliver now. If not, it begins to wait. */
  admit(now: number): boolean {
    const slot = findNextSlot(this.#lastSlot, this.#state.settings.maxPerMinute);
    // A key that is forgotten early could exceed its limit.
    const at = this.keys < RATE_KEYS_MAX ? slot : Math.max(slot, this.#pruneAt);
    if (at <= now) return true;
    this.#isWaiting = true;
    this.#waitEnd = Math.ceil(at);
    return false;
  }

  /** The earliest time for the next delivery of this key. */
  findKeySlot(key: string | undefined): number {
    if (key === undefined) return NEVER;
    const last = this.#keySlots.get(key) ?? this.#inheritedSlot;
    return findNextSlot(last, this.#state.settings.maxPerKeyPerMinute);
  }

  /** Records a delivery. @param key undefined unless the message has a key, and keys are limited */
  record(key: string | undefined, now: number): void {
    const { maxPerMinute } = this.#state.settings;
    if (maxPerMinute > 0)
      this.#lastSlot = Math.max(findNextSlot(this.#lastSlot, maxPerMinute), now - SLACK_MS);
    if (key === undefined) return;
    const slot = Math.max(this.findKeySlot(key), now - SLACK_MS);
    this.#keySlots.delete(key);
    this.#keySlots.set(key, slot);
  }

  /** Frees the keys whose interval has passed. Returns how many. */
  prune(now: number): number {
    const before = this.keys;
    if (now < this.#pruneAt) return 0;
    this.#pruneAt = now + PRUNE_INTERVAL_MS;
    for (const key of this.#keySlots.keys()) {
      if (this.findKeySlot(key) > now - SLACK_MS) break;
      this.#keySlots.delete(key);
    }
    return before - this.keys;
  }

  /** Returns whether the wait has ended now. */
  endWaitIfDue(now: number): boolean {
    if (now < this.timerAt) return false;
    this.#isWaiting = false;
    return true;
  }

  /** Call after a limit has changed. The next pull begins a new wait, if it must. */
  cancelWait(): void {
    this.#isWaiting = false;
    this.#waitEnd = NEVER;
  }
}

function findNextSlot(last: number, perMinute: number): number {
  return perMinute === 0 ? NEVER : last + 60_000 / perMinute;
}
