/** Appends the result of a handler exactly once, under the idempotency key of its message. */
import { type Decision, messagesOf } from '../decide.ts';
import { ProblemError } from '../errors.ts';
import type { AppendOptions, WaitOptions } from '../options.ts';

/** What a worker needs of the client. */
export interface ResultLog {
  append(messages: string | readonly string[], options: AppendOptions): Promise<unknown>;
  get(seq: number, options: WaitOptions & { readonly w: 'majority' }): Promise<unknown>;
}

/** Other values are ignored, because a handler such as `(entry) => send(entry)` returns them by accident. */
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
  const messages = messagesOf(result, 'a result');
  for (let committedSeq: unknown = null; ; ) {
    try {
      await log.append(messages, { tags: result.tags, key, w: 'majority', signal });
      return;
    } catch (error) {
      if (!hasStatus(error, 422)) throw error;
      // A 422 does not wait for the earlier result to be committed, so a failover could still lose it.
      // It is safe once the key is found at a seq that was already committed.
      const seq = Number(error.fields.seq);
      if (seq === committedSeq) return;
      committedSeq = (await isCommitted(log, seq, signal)) ? seq : null;
    }
  }
}

async function isCommitted(log: ResultLog, seq: number, signal: AbortSignal): Promise<boolean> {
  try {
    await log.get(seq, { w: 'majority', signal });
    return true;
  } catch (error) {
    // Only committed entries are trimmed.
    if (hasStatus(error, 404) || hasStatus(error, 410)) return error.status === 410;
    throw error;
  }
}

function hasStatus(error: unknown, status: number): error is ProblemError {
  return error instanceof ProblemError && error.status === status;
}
