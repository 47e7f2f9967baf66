/** What a worker reports about its acks and its log. `../../../../../e2e/jobs/workers/report-scenarios.ts` has real masters. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { INFO, scriptedNode } from '../../../../../harness/sdk/client/consume/fake-node.ts';
import { startWorker } from '../../../../../harness/sdk/client/consume/support.ts';
import { fakeNode, json } from '../../../../../harness/sdk/client/support.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { PendingSettlements } from '../../../../../src/lib/sdk/client/consume/pending-settlements.ts';
import { PullStream } from '../../../../../src/lib/sdk/client/consume/pull-stream.ts';

const EMPTY = { messages: [], expired: [] };

it('sends no extension with the ack of the same delivery', () => {
  const settlements = new PendingSettlements();
  settlements.extend.add('finished').add('running');
  settlements.ack.push('finished');
  const { ack, extend } = settlements.take();
  assert.deepEqual([ack, extend, settlements.size], [['finished'], ['running'], 0]);
});

it('warns once if its first pull has another log id than its start', async (t) => {
  let pulls = 0;
  const { client } = await fakeNode(
    t,
    (res, { method }) => {
      if (method === 'PUT') json(res, 200, INFO, { 'log-id': 'old' });
      else if (++pulls < 3) json(res, 200, EMPTY, { 'log-id': 'restored' });
    },
    { signal: t.signal },
  );
  const warnings: string[] = [];
  startWorker(t, client, { onWarning: (text) => void warnings.push(text) }, () => {});
  await waitFor('three pulls', () => pulls === 3);
  assert.match(warnings.join('\n'), /^the log was replaced.*restart this worker.*$/);
});

it('warns at each new log id on a pull stream, and ignores a missing one', async (t) => {
  const logIds = ['a', null, 'a', 'b', 'b', null, 'c'];
  let lines = 0;
  t.mock.method(PullStream.prototype, 'send', async () => {
    if (lines === logIds.length) return null;
    const logId = logIds[lines++];
    return { at: 0, count: 1, status: 200, headers: logId ? ['Log-Id', logId] : [], body: EMPTY };
  });
  const { client, pulls } = await scriptedNode(t, { fetches: [] });
  const warnedAt: number[] = [];
  startWorker(t, client, { onWarning: () => void warnedAt.push(lines) }, () => {});
  await waitFor('a plain pull', () => pulls.length > 0);
  assert.deepEqual(warnedAt, [4, 7]);
});
