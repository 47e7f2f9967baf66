/** Lets a worker of `work` wait for room in a full log. If it ended, each restart would run its handlers again. */
import { bytesOfKey } from '../../../protocol/appends/key-rules.ts';
import { backoffMs } from '../../../protocol/outbound/backoff.ts';
import { sizeOfTags } from '../../../protocol/tags/tags.ts';
import type { CancelScope } from '../cancel-scope.ts';
import { parseMessages } from '../decide.ts';
import { ProblemError } from '../errors.ts';
import { copyTags } from '../tags.ts';
import type { Result } from './types.ts';

const RETRY_BASE_MS = 100;
const RETRY_MS_MAX = 5000;
/** What a message counts toward the log's limit beyond its JSON text. Importing `measureMessages` would load the core's log into every client. */
const MESSAGE_OVERHEAD_BYTES = 5;

/** Whether the log has reached its limit, or the master's disk is full. */
export function isLogFull(error: unknown): error is ProblemError {
  return error instanceof ProblemError && error.status === 507;
}

/**
 * Retries `send` while it gets 507. When `running` ends, it tries once more, and then rejects with that 507.
 * @param onFull called for each 507; it may throw to end the retries
 */
export async function retryWhileFull<Value>(
  running: CancelScope,
  send: () => Promise<Value>,
  onFull: (error: ProblemError) => void,
): Promise<Value> {
  for (let failures = 1; ; failures++) {
    try {
      return await send();
    } catch (error) {
      if (!isLogFull(error)) throw error;
      onFull(error);
      if (running.isOver) throw error;
    }
    const waitMs = backoffMs(failures, RETRY_BASE_MS, RETRY_MS_MAX, Math.random());
    await running.sleep(waitMs).catch(() => {});
  }
}

/** The size of a valid result as `MAX_LOG_BYTES` counts it, in bytes. */
export function measureResult(result: Result, key: string): number {
  const utf8 = new TextEncoder();
  const messages = [parseMessages(result)].flat();
  const lists = copyTags(result.tags, messages.length) ?? [];
  return messages.reduce((sum, message, index) => {
    const tags = lists[index] ?? lists[0] ?? [];
    const textBytes = utf8.encode(JSON.stringify(message)).length;
    return sum + textBytes + MESSAGE_OVERHEAD_BYTES + sizeOfTags(tags.join());
  }, bytesOfKey(key));
}
