/** Appends the result of a handler exactly once, under the idempotency key of its message. */
import { type Decision, parseMessages } from '../decide.ts';
import { ProblemError } from '../errors.ts';
import type { AppendOptions } from '../options.ts';

/** The part of the client that a worker uses to append results. */
export interface ResultLog {
  append(messages: string | readonly string[], options: AppendOptions): Promise<unknown>;
}

/**
 * Whether a handler has returned a result to append. Other values are ignored, because a handler
 * such as `(entry) => send(entry)` returns them by accident.
 */
export function isResult(value: unknown): value is Decision {
  return typeof value === 'object' && value !== null && ('message' in value || 'messages' in value);
}

/** Resolves when this result, or that of an earlier attempt, is committed. */
export async function appendResult(
  log: ResultLog,
  result: Decision,
  key: string,
  signal: AbortSignal,
): Promise<void> {
  const messages = parseMessages(result, 'a result');
  try {
    await log.append(messages, { tags: result.tags, key, w: 'majority', signal });
  } catch (error) {
    // A 422 means that an earlier attempt has stored a different result under this key. The master
    // sends it only once that result is committed, so the message is done.
    if (!(error instanceof ProblemError && error.status === 422)) throw error;
  }
}
