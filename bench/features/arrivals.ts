/** Times messages from their sender to a tail or a handler, and verifies that each arrives once. */
import type { Workers } from '../consumers/queue.ts';
import { createMessage, type Session } from './feature.ts';
import { runCallers } from './slices.ts';

const DEADLINE_MS = 60_000;

/** Sends the message, and returns the `performance.now()` from which its time counts. */
export type Send = (message: string) => Promise<number>;

export class Arrivals {
  readonly #waiting = new Map<string, (at: number) => void>();
  readonly #unexpected: string[] = [];
  readonly #deadlineMs: number;

  constructor(deadlineMs = DEADLINE_MS) {
    this.#deadlineMs = deadlineMs;
  }

  /** Never throws, because a worker would only retry the message. */
  record(message: string): void {
    const resolve = this.#waiting.get(message);
    this.#waiting.delete(message);
    if (resolve === undefined) this.#unexpected.push(message);
    else resolve(performance.now());
  }

  /** Sends a new message, and returns the ms until its arrival. Rejects after the deadline. */
  async time(send: Send): Promise<number> {
    const message = createMessage();
    const { promise, resolve, reject } = Promise.withResolvers<number>();
    this.#waiting.set(message, resolve);
    const deadline = setTimeout(
      () => reject(new Error(`a message has not arrived within ${this.#deadlineMs} ms`)),
      this.#deadlineMs,
    );
    try {
      const [sentAt, arrivedAt] = await Promise.all([send(message), promise]);
      return arrivedAt - sentAt;
    } finally {
      clearTimeout(deadline);
    }
  }

  /** Throws if a message has arrived twice, or without having been sent. */
  verify(): void {
    const [first] = this.#unexpected;
    if (first !== undefined) throw new Error(`a repeated or unknown message has arrived: ${first}`);
  }
}

/** A session whose calls each `send` a message, and wait until the receiver reports it. */
export function openDelivery(
  send: Send,
  startReceiver: (onMessage: (message: string) => void) => Workers,
): Session {
  const arrivals = new Arrivals();
  const receiver = startReceiver((message) => arrivals.record(message));
  return {
    runSlice: (slice) => runCallers(() => arrivals.time(send), slice),
    async close() {
      await receiver.stop();
      arrivals.verify();
    },
  };
}
