/** Virtual time: a queue of events in order of time. Events of the same instant run in the order of their planning. */
import { must } from './invariant-ids.ts';

/** Events of one instant; more would be an endless loop. */
const EVENTS_AT_ONCE_MAX = 5000;

interface Event {
  readonly at: number;
  readonly run: () => void;
}

export class Clock {
  now = 0;
  /** How many events have happened. */
  events = 0;
  /** The next event is the last. */
  readonly #queue: Event[] = [];

  /** Calls `run` after `delayMs`. */
  after(delayMs: number, run: () => void): void {
    this.runAt(this.now + delayMs, run);
  }

  /** Calls `run` at this time: what is planned for one instant from two others happens in one, without rounding. */
  runAt(at: number, run: () => void): void {
    this.#queue.splice(this.#queue.findLastIndex((event) => event.at > at) + 1, 0, { at, run });
  }

  /** Runs all events that are due by `until`, and calls `onEvent` after each. */
  runUntil(until: number, onEvent: () => void = () => {}): void {
    let atOnce = 0;
    while ((this.#queue.at(-1)?.at ?? Number.POSITIVE_INFINITY) <= until) {
      const next = this.#queue.pop() as Event;
      atOnce = next.at === this.now ? atOnce + 1 : 0;
      must('time-passes', atOnce < EVENTS_AT_ONCE_MAX, 'things happen, and no time passes');
      this.now = next.at;
      this.events += 1;
      next.run();
      onEvent();
    }
    this.now = until;
  }
}
