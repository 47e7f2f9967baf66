/**
 * Names `readConcern: 'local'` in the error of a read that has failed because of its default read
 * concern. A caller that chose a read concern gets no hint: it may be a library whose user has no such option.
 */
import { NoAnswerError, OtherLogError, ProblemError } from '../errors.ts';
import type { ReadConcern } from '../options.ts';

export const LOCAL_HINT =
  "to read a node's own log, which may be stale or lose entries in a failover, pass readConcern: 'local'";

/**
 * How a node that is up rejects a linearizable read. A secondary of a fixed master sends `bad-request`,
 * and a node that lags sends `not-caught-up` when `readAll` resumes there.
 */
const UNCONFIRMED = [
  'not-linearizable',
  'bad-request',
  'recovering',
  'fenced',
  'no-master',
  'not-caught-up',
];

/**
 * Returns the error of the read, with the hint if any node has rejected only the read concern.
 * @param errors the failure of each node
 * @param concern the default read concern; null if the caller chose one
 */
export function addLocalHint(
  error: unknown,
  errors: readonly unknown[],
  concern: ReadConcern | null,
): unknown {
  if (concern === null || !errors.some((failure) => rejectsConcern(failure, concern))) return error;
  // The error is built again, because an uncaught one prints its `stack`, which has the first message.
  if (error instanceof ProblemError) {
    const { status, problem, detail, fields, retryAfterMs } = error;
    return new ProblemError(status, problem, `${detail}; ${LOCAL_HINT}`, fields, retryAfterMs);
  }
  if (!(error instanceof NoAnswerError) || error instanceof OtherLogError) return error;
  const options = { cause: error, silent: error.silent };
  return new NoAnswerError(`${error.message}; ${LOCAL_HINT}`, options);
}

function rejectsConcern(error: unknown, concern: ReadConcern): boolean {
  if (!(error instanceof ProblemError)) return false;
  if (concern === 'linearizable') return UNCONFIRMED.includes(error.problem);
  // The node has the entries, but does not know them to be committed.
  const { length, minSeq } = error.fields;
  return error.problem === 'not-caught-up' && Number(length) >= Number(minSeq);
}
