/** A consumer with a message in each waiting state. */
import { PermanentError, type ReplicatedLogClient, Snooze } from '../../../../src/client.ts';

export const STUCK = { tags: ['job'], orderBy: 'key:', retryMs: 3_600_000 };

/** Seqs 1 and 2 of `jobs` are dead, 3 is retrying, 4 is snoozed, 5 is blocked behind 4, and 6 is finished. */
export async function createStuckConsumer(client: ReplicatedLogClient): Promise<void> {
  const tags = [...'abcdde'].map((key) => ['job', `key:${key}`]);
  await client.append(['dead', 'dead', 'retry', 'snooze', 'blocked', 'done'], { tags });
  const stop = new AbortController();
  await client.consume('jobs', { ...STUCK, signal: stop.signal, onError() {} }, ({ message }) => {
    if (message === 'dead') throw new PermanentError('HTTP 410');
    if (message === 'retry') throw new Error('HTTP 503');
    if (message === 'snooze') throw new Snooze(2 * 86_400_000);
    stop.abort();
  });
}

export async function listStates(client: ReplicatedLogClient): Promise<string> {
  return (await client.pendingMessages('jobs'))
    .map(({ seq, state }) => `${seq} ${state}`)
    .join(', ');
}
