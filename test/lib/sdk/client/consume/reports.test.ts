/** What a worker sends after an ack and after a restore. `../../../../../e2e/jobs/workers/report-scenarios.ts` has real masters. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { INFO } from '../../../../../harness/sdk/client/consume/fake-node.ts';
import { startWorker } from '../../../../../harness/sdk/client/consume/support.ts';
import { fakeNode, json } from '../../../../../harness/sdk/client/support.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { PendingSettlements } from '../../../../../src/lib/sdk/client/consume/pending-settlements.ts';
import { PullStream } from '../../../../../src/lib/sdk/client/consume/pull-stream.ts';

const EMPTY = { messages: [], expired: [] };
const DELIVERY = { id: 'c.1.1', seq: 1, message: 'a', tags: ['a'], attempt: 1 };

it('sends no extension with the ack of the same delivery', () => {
  const settlements = new PendingSettlements();
  settlements.extend.add('finished').add('running');
  settlements.ack.push('finished');
  const { ack, extend } = settlements.take();
  assert.deepEqual([ack, extend, settlements.size], [['finished'], ['running'], 0]);
});

/** A node whose log is replaced after the worker's start. Its first pull delivers a message. */
async function startRestored(t: TestContext, restoredInfo: object) {
  const requests: [method: string | undefined, body: Record<string, unknown>][] = [];
  const { client } = await fakeNode(
    t,
    (res, { method, body }) => {
      const isStart = requests.push([method, JSON.parse(body || '{}')]) === 1;
      const headers = { 'log-id': isStart ? 'old' : 'restored' };
      const info = isStart ? { tags: ['a'], filterChanges: 1 } : restoredInfo;
      if (method !== 'POST') json(res, 200, { ...INFO, ...info }, headers);
      else if (requests.length === 2) json(res, 200, { ...EMPTY, messages: [DELIVERY] }, headers);
      else if (JSON.parse(body).max === 0) json(res, 200, EMPTY, headers);
    },
    { signal: t.signal },
  );
  const handler = t.mock.fn(() => {});
  const warnings: string[] = [];
  const onWarning = (text: string) => void warnings.push(text);
  const options = { tags: ['a'], maxPerMinute: 60, signal: t.signal, onWarning };
  const ended = client.consume('jobs', options, handler);
  ended.catch(() => {});
  const list = (wanted: string) => requests.filter(([m]) => m === wanted).map(([, body]) => body);
  return { list, handler, warnings, ended };
}

it('sends its settings again after a restore, and releases the messages that came before', async (t) => {
  const { list, handler, warnings } = await startRestored(t, { tags: ['a'], filterChanges: 1 });
  await waitFor('the next fetch', () => list('POST').filter(({ max }) => max).length === 2);
  const settings = { tags: [['a']], maxPerMinute: 60 };
  assert.deepEqual(list('PUT'), [settings, settings]);
  await waitFor('the release', () => list('POST').some(({ release }) => String(release ?? '')));
  assert.deepEqual([handler.mock.callCount(), warnings], [0, []]);
});

it('keeps a filter after a restore that was replaced after its start', async (t) => {
  const { list } = await startRestored(t, { tags: ['b'], filterChanges: 2 });
  assert.deepEqual((await waitFor('the settings', () => list('PUT')[1])).tags, [['b']]);
});

it('rejects with 409 after a restore of an earlier filter', async (t) => {
  const { ended, handler } = await startRestored(t, { tags: ['b'] });
  await assert.rejects(ended, { status: 409, message: /restored with an earlier filter/ });
  assert.equal(handler.mock.callCount(), 0);
});

it('sends its settings at each new log id on a pull stream, and ignores a missing one', async (t) => {
  const logIds = ['a', null, 'a', 'b', 'b', null, 'c'];
  let lines = 0;
  t.mock.method(PullStream.prototype, 'send', async () => {
    if (lines === logIds.length) return null;
    const logId = logIds[lines++];
    return { at: 0, count: 1, status: 200, headers: logId ? ['Log-Id', logId] : [], body: EMPTY };
  });
  const sentAt: number[] = [];
  const respond: Parameters<typeof fakeNode>[1] = (res, { method }) => {
    if (method === 'PUT') sentAt.push(lines);
    if (method !== 'POST') json(res, 200, INFO);
  };
  const { client, seen } = await fakeNode(t, respond, { signal: t.signal });
  startWorker(t, client, {}, () => {});
  await waitFor('a plain pull', () => seen.some(({ method }) => method === 'POST'));
  assert.deepEqual(sentAt, [0, 4, 7]);
});
