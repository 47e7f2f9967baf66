/** Appends the result of a handler exactly once, under the idempotency key of its message. */

import { formatResultOf } from '../../../protocol/appends/result-of.ts';
import { markResult, unmarkResult } from '../append/result-marks.ts';
import { parseMessages } from '../decide.ts';
import { ProblemError } from '../errors.ts';
import type { AppendOptions } from '../options.ts';
import type { Result } from './types.ts';

/** The statuses with which every result would be rejected, whatever its content. */
const FATAL_STATUSES = [401, 403, 405, 421, 507];

/** The part of the client that a worker uses to append results. */
export interface ResultLog {
  readonly nodes: readonly string[];
  append(messages: string | readonly string[], options: AppendOptions): Promise<unknown>;
}

/** Whether this error of `appendResult` must stop the worker, so that it does not fail one message after another. */
export function isFatal(error: unknown): boolean {
  return error instanceof ProblemError && FATAL_STATUSES.includes(error.status);
}

/** What the results of one pull add to `Prefer`. They share these strings, which makes comparing them cheap. */
export interface ResultPreferences {
  readonly ordinary: string;
  readonly replayed: string;
}

/** @param logId the `Log-Id` of the pull */
export function buildPreferences(logId: string | null): ResultPreferences | null {
  if (logId === null) return null;
  const format = (isReplayed: boolean) => formatResultOf({ logId, isReplayed });
  return { ordinary: format(false), replayed: format(true) };
}

/** Whether this error of `appendResult` means that the result has outlived its input. */
export function isInputExpired(error: unknown): error is ProblemError {
  return error instanceof ProblemError && error.problem === 'input-expired';
}

/**
 * Resolves when this result, or that of an earlier attempt, is committed.
 * @param preferences name the result's input; null if its pull had no `Log-Id`
 * @throws ConflictError or TrimmedError if its `unless` is not met
 */
export async function appendResult(
  log: ResultLog,
  result: Result,
  key: string,
  preferences: string | null,
  signal: AbortSignal,
): Promise<void> {
  const messages = parseMessages(result, 'a result');
  if (Array.isArray(messages) && messages.length === 0) return;
  const unless = result.unless ?? undefined;
  const mark = preferences === null ? null : { preferences, nodes: log.nodes };
  try {
    if (mark !== null) markResult(key, mark);
    await log.append(messages, { tags: result.tags, unless, key, w: 'majority', signal });
  } catch (error) {
    // A 422 means that an earlier attempt has stored a different result under this key. The master
    // sends it only once that result is committed, so the message is done.
    if (!(error instanceof ProblemError && error.status === 422)) throw error;
  } finally {
    if (mark !== null) unmarkResult(key, mark);
  }
}
