/** The option `onFinalFailure` of `work`. The worker's part is in `client/consume/final-failure.ts`. */

import { isIntegerIn, SETTINGS } from '../../protocol/consumers/settings.ts';
import { formatValue } from '../client/arguments.ts';
import { formatError, readProperty } from '../client/consume/error-text.ts';
import type { FinalContext } from '../client/consume/final-failure.ts';
import type { ConsumeOptions, Delivery } from '../client/consume/types.ts';
import { FINAL_FAILURE, type InternalOptions } from '../client/consume/work-options.ts';

type JobHandler = (job: Delivery) => unknown;

export class FinalHandler {
  readonly #callback: JobHandler;
  /** The attempts of a job's handler. */
  readonly #maxAttempts: number;
  readonly #jobs = new WeakSet<Delivery>();

  /** @throws TypeError if `maxAttempts` is invalid */
  constructor(callback: (job: never) => unknown, options: ConsumeOptions) {
    const [min, max] = SETTINGS.maxAttempts.range;
    const maxAttempts = options.maxAttempts ?? SETTINGS.maxAttempts.default;
    // The master would check another number, and accept 0.
    if (!isIntegerIn(maxAttempts, min, max))
      throw new TypeError(
        `maxAttempts must be an integer from ${min} to ${max}; got ${formatValue(maxAttempts)}`,
      );
    this.#callback = callback as JobHandler;
    // The extra delivery must fit into the setting's range.
    this.#maxAttempts = Math.min(maxAttempts, max - 1);
  }

  /** What to add to the options of the client's `consume`. */
  get workerOptions(): Pick<ConsumeOptions, 'maxAttempts'> & InternalOptions {
    const maxAttempts = this.#maxAttempts;
    const isJob = (entry: Delivery) => this.#jobs.has(entry);
    return { maxAttempts: maxAttempts + 1, [FINAL_FAILURE]: { maxAttempts, isJob } };
  }

  /** Call when a delivery has a handler and a valid event. Other deliveries get no final run. */
  noteJob(entry: Delivery): void {
    this.#jobs.add(entry);
  }

  /** Returns what to call instead of the job's handler; undefined for an ordinary attempt. */
  select(entry: Delivery, context: FinalContext): JobHandler | undefined {
    if (context.failure === undefined) return undefined;
    const error = toError(context.failure.error);
    const attempt = Math.min(entry.attempt, this.#maxAttempts);
    const callback = this.#callback;
    return (job) => callback(Object.assign(job, { attempt, error }));
  }
}

/** `instanceof` is false for an error of another realm, as under Jest. */
function toError(thrown: unknown): Error {
  const isError = ['name', 'message'].every((key) => typeof readProperty(thrown, key) === 'string');
  if (isError) return thrown as Error;
  return new Error(formatError(thrown, { hasFrame: false }), { cause: thrown });
}
