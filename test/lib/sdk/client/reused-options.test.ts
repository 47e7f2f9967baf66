/** Changing an options object after a call has returned does not affect that call. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import {
  clientOf,
  collected,
  fakeNode,
  inTurn,
  json,
  rejectWith,
  seqsOf,
} from '../../../../harness/sdk/client/support.ts';
import { startRecovered } from '../../../../harness/support/nodes/local.ts';
import { ReplicatedLogClient } from '../../../../src/client.ts';

const FUTURE = Date.UTC(2200, 0);

/** A client whose first node fails, so that each read sends a second request after the call has returned. */
async function clientWithFailover(t: TestContext) {
  const master = await startRecovered(t, []);
  await clientOf([master]).append(['a', 'b', 'c']);
  return clientOf([await fakeNode(t, rejectWith(503, 'shutting-down')), master]);
}

describe('options that change after the call', () => {
  it('do not affect readAll', async (t) => {
    const client = await clientWithFailover(t);
    const options = { from: 1, limit: 2, signal: t.signal };
    const entries = client.readAll(options);
    Object.assign(options, { from: 3, limit: 1, signal: AbortSignal.abort() });
    assert.deepEqual(seqsOf(await collected(entries)), [1, 2]);
  });

  it('do not affect tail', async (t) => {
    const client = await clientWithFailover(t);
    const options = { from: 1, signal: t.signal };
    const tail = client.tail(options);
    Object.assign(options, { from: 3, signal: AbortSignal.abort() });
    assert.equal((await tail.next()).value?.seq, 1);
    await tail.return();
  });

  it('do not affect `since` of read, readAll or an open tail', async (t) => {
    const since = new Date(0);
    const page = (await clientWithFailover(t)).read({ since });
    since.setTime(FUTURE);
    assert.deepEqual((await page).messages, ['a', 'b', 'c']);

    const client = await clientWithFailover(t);
    since.setTime(0);
    const [entries, tail] = [client.readAll({ since }), client.tail({ since })];
    assert.equal((await tail.next()).value?.seq, 1);
    since.setTime(FUTURE);
    assert.deepEqual(seqsOf(await collected(entries)), [1, 2, 3]);
    assert.equal((await tail.next()).value?.seq, 2);
    await tail.return();
  });

  it('do not affect the retries of get, trim and member changes, or handOver', async (t) => {
    const body = { seq: 1, message: 'a', w: 2, acked: [], pending: [], start: 1, epoch: 2 };
    type Call = (client: ReplicatedLogClient, options: object) => Promise<unknown>;
    const clusterToken = 'first';
    const calls: Record<string, [object, Call]> = {
      'GET /messages/1?w=2 undefined ': [{ w: 2 }, (client, options) => client.get(1, options)],
      'DELETE /messages?before=1 undefined ': [{}, (client, options) => client.trim(1, options)],
      'PUT /members/d Bearer first ': [
        { clusterToken },
        (client, options) => client.addMember('d', options),
      ],
      'DELETE /members/d Bearer first ': [
        { clusterToken },
        (client, options) => client.removeMember('d', options),
      ],
      'POST /handover Bearer first {"to":"b"}': [
        { clusterToken, to: 'b' },
        (client, options) => client.handOver(options),
      ],
    };
    for (const [expected, [options, call]] of Object.entries(calls)) {
      const failures = expected.includes('/handover') ? [] : [rejectWith(503, 'no-master')];
      const { client, seen } = await fakeNode(
        t,
        inTurn(...failures, (res) =>
          json(res, 200, { ...body, master: 'b', members: [], readers: [] }),
        ),
      );
      const result = call(client, options);
      Object.assign(options, { w: 1, to: 'c', clusterToken: 'next', signal: AbortSignal.abort() });
      await result;
      const sent = seen.at(-1) ?? assert.fail();
      const { authorization } = sent.headers;
      assert.equal(`${sent.method} ${sent.url} ${authorization} ${sent.body}`, expected);
    }
  });

  it('do not affect the list of nodes', async (t) => {
    const master = await startRecovered(t, []);
    const nodes = [master.url];
    const client = new ReplicatedLogClient({ nodes });
    nodes.length = 0;
    assert.deepEqual((await client.read()).messages, []);
  });
});

describe('the options of readAll', () => {
  it('may be inherited', async (t) => {
    const client = await clientWithFailover(t);
    assert.deepEqual(seqsOf(await collected(client.readAll(Object.create({ from: 3 })))), [3]);
  });

  it('are validated at the first next(), not at the call', async (t) => {
    const { client } = await fakeNode(t, () => {});
    await assert.rejects(client.readAll({ waitMs: -1 }).next(), RangeError);
  });
});
