/** Pausing, resuming and resetting a consumer with the JavaScript client, and what its workers do meanwhile. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, it, type TestContext } from 'node:test';
import { runInNewContext } from 'node:vm';
import { deliver, INFO, scriptedNode } from '../../../harness/sdk/client/consume/fake-node.ts';
import { gate, startWorker } from '../../../harness/sdk/client/consume/support.ts';
import { type Fault, startLossyProxy } from '../../../harness/sdk/client/lossy-proxy.ts';
import {
  clientOf,
  fakeNode,
  type Handler,
  json,
  seqsOf,
} from '../../../harness/sdk/client/support.ts';
import { startMaster, startMembers } from '../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { type ConsumerInfo, TrimmedError } from '../../../src/client.ts';

/** A worker with these options fails at any warning. */
const STRICT = {
  ackTimeoutMs: 600_000,
  onWarning: assert.fail,
  onExpired: () => assert.fail('onExpired was called'),
};

async function start(t: TestContext) {
  const client = clientOf([await startMaster(t, [])], { signal: t.signal, onRetry() {} });
  const until = (what: string, test: (info: ConsumerInfo) => boolean) =>
    waitFor(what, async () => test(await client.consumer('jobs')));
  return { client, until };
}

describe('pauseConsumer', () => {
  it('lets a running handler finish, and delivers nothing else until resumeConsumer', async (t) => {
    const { client, until } = await start(t);
    await client.append(['a', 'b']);
    const finish = gate();
    const worker = startWorker(t, client, STRICT, () => finish.opened);
    await worker.until(1);
    assert.equal((await client.pauseConsumer('jobs')).paused, true);
    finish.open();
    await until('the ack', ({ acked }) => acked === 1);
    const { backlog, inFlight } = await client.consumer('jobs');
    assert.deepEqual([backlog, inFlight, worker.entries.length], [1, 0, 1]);
    assert.equal((await client.resumeConsumer('jobs')).paused, false);
    await worker.until(2);
    await worker.stop();
  });
});

describe('resetConsumer', () => {
  it('aborts the signal of a running handler, and its ack causes no warning', async (t) => {
    const { client } = await start(t);
    await client.append(['hangs', 'finishes']);
    await client.createConsumer('jobs');
    const stop = new AbortController();
    const [started, finish] = [gate(), gate()];
    const options = { ...STRICT, concurrency: 2, handlerTimeoutMs: 1 / 0, signal: stop.signal };
    let reason = '';
    const ended = client.consume('jobs', options, async ({ message }, { signal }) => {
      started.open();
      if (message === 'finishes') return finish.opened;
      await once(signal, 'abort');
      reason = signal.reason.message;
      stop.abort();
    });
    await started.opened;
    await client.resetConsumer('jobs', { from: 'end' });
    finish.open();
    await ended;
    assert.equal(reason, 'the delivery has expired; the consumer was reset');
  });

  it('makes a worker release its prefetched messages from before the reset, and keep later ones', async (t) => {
    const reportReset: Handler = (res) => {
      const messages = [{ id: 'd.1.1', seq: 1, message: 'a', attempt: 1 }];
      json(res, 200, { messages, expired: ['c.1.1'], superseded: ['c.1.1'] });
    };
    const fetches = [deliver([1]), deliver([2, 3]), reportReset];
    const node = await scriptedNode(t, { fetches, other: (res) => json(res, 200, INFO) });
    // With a stopped clock, the worker prefetches, and never releases messages for their age.
    t.mock.method(performance, 'now', () => 0);
    const finish = gate();
    const worker = startWorker(t, node.client, STRICT, ({ seq }) =>
      seq > 1 ? finish.opened : null,
    );
    await waitFor('the release', () => node.sent('release').length > 0);
    finish.open();
    await worker.until(3);
    assert.deepEqual(node.sent('release'), ['c.3.1']);
    assert.deepEqual(
      worker.entries.map(({ id }) => id),
      ['c.1.1', 'c.2.1', 'd.1.1'],
    );
  });

  it('takes effect once if its response is lost and the master fails', async (t) => {
    const members = await startMembers(t, 3);
    const options = { signal: t.signal, onRetry() {} };
    const client = clientOf(members.nodes, options);
    await client.createConsumer('jobs');
    await client.append('before', { w: 'all' });
    const master = await members.master();
    const survivor = members.nodes.find((node) => node !== master)?.url as string;
    let fault: Fault = 'lose-response';
    const proxy = await startLossyProxy(t, { target: () => survivor, fault: () => fault });
    const resetting = clientOf([proxy], options).resetConsumer('jobs', { from: 'end' });
    await waitFor('the reset', async () => (await client.consumer('jobs')).backlog === 0);
    await client.append('after', { w: 'all' });
    await master.kill();
    fault = null;
    assert.equal((await resetting).backlog, 1);
    assert.equal((await client.resetConsumer('jobs', { from: 'end' })).backlog, 0);
  });
});

describe('previewConsumerReset', () => {
  it('counts the messages that a reset would replay or pass over, and changes nothing', async (t) => {
    const { client } = await start(t);
    await client.append(['a', 'b', 'c']);
    await client.createConsumer('jobs', { from: 3 });
    const replay = { from: 1, replayed: 2, dropped: 0 };
    const sinces = ['1h', '2000-01-01T00:00:00+02:00', runInNewContext('new Date(0)')];
    for (const options of [{ from: 1, newKeys: true }, ...sinces.map((since) => ({ since }))])
      assert.deepEqual(await client.previewConsumerReset('jobs', options), replay);
    const skip = await client.previewConsumerReset('jobs', { from: 'end' });
    assert.deepEqual(skip, { from: 4, replayed: 0, dropped: 1 });
    const worker = startWorker(t, client, { from: 3 }, () => {});
    await worker.until(1);
    assert.deepEqual(seqsOf(worker.entries), [3]);
  });
});

describe('a reset and its preview', () => {
  const METHODS = ['resetConsumer', 'previewConsumerReset'] as const;

  it('reject an invalid position without a request', async (t) => {
    const { client, seen } = await fakeNode(t, (res) => res.destroy());
    const cases = [
      ...[1, 'end'].map((options) => [
        options,
        /^TypeError: the options .* must be an object with from/,
      ]),
      ...[undefined, null, {}, { from: 1, since: '1h' }].map((options) => [
        options,
        /^TypeError: \w+\(\) needs either from or since/,
      ]),
      [{ from: '5' }, /^TypeError: from must be a seq/],
      [{ from: new Date() }, /for a time, use since/],
      ...[0, 1.5, Number.NaN].map((from) => [{ from }, /^RangeError: from must be an integer/]),
      [{ since: 5 }, /^TypeError: since must be a Date/],
      [{ since: new Date('soon') }, /^RangeError: since is an invalid Date/],
    ] as [never, RegExp][];
    for (const method of METHODS)
      for (const [options, error] of cases)
        await assert.rejects(client[method]('jobs', options), error);
    assert.deepEqual(seen, []);
  });

  it('fail for a trimmed seq, an invalid time and a missing consumer', async (t) => {
    const { client } = await start(t);
    await client.append(['a', 'b']);
    await client.createConsumer('jobs');
    await client.trim(2);
    for (const method of METHODS) {
      const trimmed = await client[method]('jobs', { from: 1 }).catch((error) => error);
      assert.ok(trimmed instanceof TrimmedError && trimmed.start === 2);
      await assert.rejects(client[method]('jobs', { since: 'soon' }), /400.*since/);
      await assert.rejects(client[method]('other', { from: 2 }), { problem: 'no-such-consumer' });
    }
  });
});
