/** Passes a worker's events to the program's callbacks, or turns them into warnings. */
import { emitWarning } from '../stall-warning.ts';
import { formatError } from './outbox.ts';
import type { Pulled, Settlement } from './requests.ts';
import type { ConsumeOptions, Delivery } from './types.ts';

/** A recurring warning is emitted at most this often, in ms. */
const WARNING_INTERVAL_MS = 10_000;

export const skippedText = (count: number) =>
  `retention removed ${count} of its messages before they were processed; holdRetention prevents that`;

export const expiredText = (count: number) =>
  `${count} of its messages were acknowledged after the ack timeout, and may be processed twice`;

export const failedText = (error: unknown, { seq, attempt }: Delivery) =>
  `attempt ${attempt} of message ${seq} failed: ${formatError(error)}`;

export class Reports {
  readonly failed: (error: unknown, entry: Delivery) => void;
  readonly #skipped: (count: number) => void;
  readonly #stopped: (reason: string) => void;
  readonly #expired: (count: number) => void;
  #isStopped = false;

  constructor(name: string, { onError, onSkipped, onStopped, onExpired }: ConsumeOptions) {
    const warn = (text: string) => emitWarning(`consumer ${name}: ${text}`);
    const warnFailed = throttled(warn);
    const warnExpired = throttled(warn);
    this.failed = onError ?? ((error, entry) => warnFailed(failedText(error, entry)));
    this.#skipped = onSkipped ?? ((count) => warn(skippedText(count)));
    this.#stopped = onStopped ?? warn;
    this.#expired = onExpired ?? ((count) => warnExpired(expiredText(count)));
  }

  /** Reports the skipped messages, the stop and the expired acks in the response to a pull. */
  pulled({ expired, skipped, stopped }: Pulled, { ack }: Settlement): void {
    const wasStopped = this.#isStopped;
    this.#isStopped = stopped !== undefined;
    if (skipped) this.#skipped(skipped);
    if (stopped !== undefined && !wasStopped) this.#stopped(stopped);
    if (expired.length === 0) return;
    // Only acks are counted. The master also lists other ids as expired, if their request was
    // retried or their ack arrived first.
    const ids = new Set(expired);
    const count = ack.filter((id) => ids.has(id)).length;
    if (count > 0) this.#expired(count);
  }
}

function throttled(warn: (text: string) => void): (text: string) => void {
  let nextAt = 0;
  return (text) => {
    if (performance.now() < nextAt) return;
    nextAt = performance.now() + WARNING_INTERVAL_MS;
    warn(text);
  };
}
