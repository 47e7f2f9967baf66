/**
 * The worker's rules for `onFinalFailure` of `work`.
 *
 * After a final failure, the worker keeps the delivery and calls its handler again, with the failure in the
 * context. This is the final run. The consumer allows one attempt more than the handler has, and that extra
 * delivery is only a final run. It follows a crash in the last attempt, or a final run that was postponed.
 * All runs append under the message's idempotency key, so the log gets the results of at most one.
 *
 * The worker counts by its own `maxAttempts`, because another worker may change the consumer's at any time.
 */
import { ERROR_LENGTH_MAX } from '../../../protocol/consumers/limits.ts';
import { formatError } from './error-text.ts';
import type { Delivery, HandlerContext } from './types.ts';
import type { FinalFailureOptions } from './work-options.ts';

/** A worker remembers the errors of this many postponed final runs. Another worker may finish those jobs. */
const POSTPONED_MAX = 1000;
/** Each of the two errors of a dead letter is shortened to this many characters, which leaves room for their labels. */
const PART_LENGTH_MAX = ERROR_LENGTH_MAX / 2 - 30;

/** A wrapper, because a handler may throw `undefined`. */
export interface Failure {
  readonly error: unknown;
}

export interface FinalContext extends HandlerContext {
  /** Present in a final run. */
  readonly failure?: Failure;
}

export class FinalFailures implements FinalFailureOptions {
  readonly maxAttempts: number;
  readonly isJob: (entry: Delivery) => boolean;
  /** By idempotency key, oldest first. A delivery does not have the error of the previous attempt. */
  readonly #postponed = new Map<string, Failure>();

  constructor({ maxAttempts, isJob }: FinalFailureOptions) {
    this.maxAttempts = maxAttempts;
    this.isJob = isJob;
  }

  /** Returns the failure for the final run of an extra delivery, and null for an attempt of the handler. */
  takeFailure({ attempt, idempotencyKey }: Delivery): Failure | null {
    const failure = this.#postponed.get(idempotencyKey);
    this.#postponed.delete(idempotencyKey);
    if (attempt <= this.maxAttempts) return null;
    return failure ?? createUnreportedFailure();
  }

  /** Keeps the failure for the next delivery of this message. */
  remember({ idempotencyKey }: Delivery, failure: Failure): void {
    const postponed = this.#postponed;
    postponed.set(idempotencyKey, failure);
    if (postponed.size > POSTPONED_MAX) postponed.delete(postponed.keys().next().value as string);
  }
}

function createUnreportedFailure(): Failure {
  const message =
    'the last attempt did not report to this worker, for example because its process crashed, or was stopped during onFinalFailure';
  // The frames would show only the worker.
  return { error: Object.assign(new Error(message), { stack: `Error: ${message}` }) };
}

/** The text of the dead letter after a final run has failed with `error`. */
export function formatBothErrors(failure: Failure, error: unknown): string {
  const format = (thrown: unknown) =>
    formatError(thrown, { hasFrame: true }).slice(0, PART_LENGTH_MAX).toWellFormed();
  return `${format(failure.error)}; then onFinalFailure failed: ${format(error)}`;
}
