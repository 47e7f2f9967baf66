/**
 * Virtual time: an event queue ordered by time. Simultaneous events run in the order in which they
 * were scheduled.
 */
import { must } from '../checks/invariant-ids.ts';

/** More events than this at one instant are treated as a livelock. */
const EVENTS_AT_ONCE_MAX = 5000;

interface Event {
  readonly at: number;
  readonly run: () => void;
}

export class Clock {
  now = 0;
  /** The number of events run so far. */
  events = 0;
  /** Sorted by descending time, so the next event is the last element. */
  readonly #queue: Event[] = [];

  /** Calls `run` after `delayMs`. */
  after(delayMs: number, run: () => void): void {
    this.runAt(this.now + delayMs, run);
  }

  /**
   * Calls `run` at an absolute time, so that events scheduled for the same instant are not
   * separated by rounding.
   */
  runAt(at: number, run: () => void): void {
    this.#queue.splice(this.#queue.findLastIndex((event) => event.at > at) + 1, 0, { at, run });
  }

  /** Runs all events that are due by `until`, and calls `onEvent` after each. */
  runUntil(until: number, onEvent: () => void = () => {}): void {
    let atOnce = 0;
    while ((this.#queue.at(-1)?.at ?? Number.POSITIVE_INFINITY) <= until) {
      const next = this.#queue.pop() as Event;
      atOnce = next.at === this.now ? atOnce + 1 : 0;
      must(
        'no-livelock',
        atOnce < EVENTS_AT_ONCE_MAX,
        'livelock: events keep running while no time passes',
      );
      this.now = next.at;
      this.events += 1;
      next.run();
      onEvent();
    }
    this.now = until;
  }
}
