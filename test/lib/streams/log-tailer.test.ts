import assert from 'node:assert/strict';
import { once } from 'node:events';
import { it, type TestContext } from 'node:test';
import type { ReplicatedLogClient, TailOptions } from '../../../src/client.ts';
import { LogTailer } from '../../../src/lib/streams/log-tailer.ts';
import { waitFor } from '../../support/wait.ts';

/** Runs a tailer on a fake cluster with an empty log. */
async function consumerOn(t: TestContext, log: { logId: string; epoch: number }) {
  const [tails, trims]: [AbortSignal[], unknown[]] = [[], []];
  const client = {
    nodes: [],
    read: async () => ({ start: 1, length: 0, ...log }),
    trim: async (before: number, options: object) => trims.push([before, options]),
    tail: ({ signal }: TailOptions) => {
      tails.push(signal as AbortSignal);
      const next = () => once(signal as AbortSignal, 'abort').then(() => signal?.throwIfAborted());
      return { [Symbol.asyncIterator]: () => ({ next }) };
    },
  };
  const tailer = new LogTailer(() => client as unknown as ReplicatedLogClient);
  t.after(() => tailer.end(new Error('the test is over')));
  tailer.run(() => {});
  await waitFor('the tail', () => tails.length === 1);
  return { tailer, tails, trims };
}

it('reconnects its tail when the first response after the start has a newer epoch', async (t) => {
  const log = { logId: 'one', epoch: 1 };
  const { tailer, tails } = await consumerOn(t, log);
  log.epoch = 2;
  await tailer.current();
  assert.equal(tails[0]?.aborted, true);
});

it('names its log in a trim, and sends none once the cluster has another log', async (t) => {
  const log = { logId: 'one', epoch: 1 };
  const { tailer, trims } = await consumerOn(t, log);
  await tailer.trim(5);
  log.logId = 'two';
  await assert.rejects(tailer.trim(6), { status: 503 });
  assert.deepEqual(trims, [[5, { logId: 'one' }]]);
});
