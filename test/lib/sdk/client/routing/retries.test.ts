/**
 * `onRetry` reports the nodes and the error of each backoff of a call that retries without limit.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  accept,
  clientOf,
  disableHedging,
  fakeNode,
  type Handler,
  inTurn,
  json,
  RECEIPT,
  rejectWith,
  seqsOf,
} from '../../../../../harness/sdk/client/support.ts';
import { serve } from '../../../../../harness/server/replication/serve.ts';
import { ProblemError, type Retry } from '../../../../../src/client.ts';

describe('onRetry', () => {
  it('is called before each backoff of an append, and a response resets the failure count', async (t) => {
    const retries: Retry[] = [];
    const recovering = rejectWith(503, 'recovering');
    // A 202 makes the client poll again, but is not a failure.
    const pending: Handler = (res) => json(res, 202, { ...RECEIPT, pending: ['s1'] });
    const respond = inTurn(recovering, recovering, pending, (res) => res.destroy(), accept);
    const onRetry = (retry: Retry) => retries.push(retry);
    const { client, url } = await fakeNode(t, respond, { onRetry });
    await client.append('hello');
    assert.deepEqual(
      retries.map(({ failures }) => failures),
      [1, 2, 1],
    );
    const [first, second, third] = retries as [Retry, Retry, Retry];
    assert.deepEqual(first.nodes, [url]);
    assert(first.error instanceof ProblemError && first.error.problem === 'recovering');
    assert.match(third.error.message, /^no response from http/);
    assert(
      second.failingMs >= first.failingMs + first.pauseMs - 2,
      'failingMs counts from the start of the call',
    );
  });

  it('is called for a tail after all nodes have failed in turn', async (t) => {
    disableHedging(t);
    const nodes = [
      await fakeNode(t, (res) => res.destroy()),
      await fakeNode(t, (res) => res.end()),
    ];
    const stop = new Error('that is enough');
    const failures: number[] = [];
    const onRetry = (retry: Retry) => {
      failures.push(retry.failures);
      if (failures.length === 3) throw stop;
    };
    const client = clientOf(nodes, { onRetry });
    await assert.rejects(client.tail().next(), stop, 'an error from onRetry rejects the call');
    assert.deepEqual(failures, [1, 2, 3]);
    assert.deepEqual(
      nodes.map(({ seen }) => seen.length),
      [3, 3],
    );
  });
});

describe('concurrent appends', () => {
  it('fall back to single requests if the server returns a receipt for every POST', async (t) => {
    const url = await serve(t, (req, res) => req.resume().on('end', () => json(res, 201, RECEIPT)));
    const client = clientOf([{ url }]);
    const receipts = await Promise.all(['a', 'b', 'c'].map((text) => client.append(text)));
    assert.deepEqual(seqsOf(receipts), [1, 1, 1]);
  });
});
