/**
 * Reports a failure to `onRetry`. Appends share their requests and their backoff, but each has its
 * own failure count and time, so a program that throws to limit a call ends only that call.
 */
import type { Backoff } from '../backoff.ts';
import type { NoAnswerError, ProblemError } from '../errors.ts';
import type { PendingAppend } from './pending-append.ts';

export interface FailureReport {
  readonly error: ProblemError | NoAnswerError;
  /** The minimum backoff, in ms. */
  readonly minMs: number;
  /** The unsettled appends that the failure delays, in call order. */
  readonly appends: readonly PendingAppend[];
  /** When the master last stored an append that was ahead of these in the queue; 0 to ignore that. */
  readonly progressAt: number;
  /** Whether an append is to be sent before `onRetry` may reject it. */
  readonly needsOwnAttempt?: (append: PendingAppend) => boolean;
}

/**
 * Counts the failure for each append, and calls `onRetry` for the append that has been failing for
 * longest. If that call throws, the append is rejected, and the next one is reported. So there is
 * one call per backoff, plus at most one per rejected append.
 * @returns the backoff in ms; null if no backoff is due, because all reported appends were rejected
 */
export function reportFailure(backoff: Backoff, report: FailureReport): number | null {
  const { error, minMs, appends, progressAt, needsOwnAttempt } = report;
  for (const append of appends) append.failures += 1;
  const now = performance.now();
  let thrown: { readonly append: PendingAppend; readonly reason: unknown } | null = null;
  for (const append of appends.toSorted((a, b) => a.respondedAt - b.respondedAt)) {
    if (append.isSettled) continue;
    if (thrown !== null && isSameOperation(thrown.append, append)) {
      append.abort(thrown.reason);
      continue;
    }
    if (thrown !== null && needsOwnAttempt?.(append)) continue;
    const failingMs = now - Math.max(append.respondedAt, progressAt);
    try {
      return append.inCallerContext(() => backoff.report(error, minMs, append.failures, failingMs));
    } catch (reason) {
      thrown = { append, reason };
      append.abort(reason);
    }
  }
  return null;
}

/**
 * Whether two appends share one call of `onRetry`, like those of one `Promise.all`. A program that
 * throws only once expects all of them to end.
 */
function isSameOperation(a: PendingAppend, b: PendingAppend): boolean {
  return a.tick === b.tick && a.w === b.w && a.failures === b.failures;
}
