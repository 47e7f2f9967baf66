/** Calls that depend on the end of the log or on time: `expectedLength`, `last` and `since`. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { startNodes } from '../../../../harness/sdk/client/layouts.ts';
import {
  clientOf,
  collected,
  disableMasterSearch,
  fakeNode,
  rejectWith,
  seqsOf,
  validateResponses,
} from '../../../../harness/sdk/client/support.ts';
import { request } from '../../../../harness/support/http/client.ts';
import { NEVER_MS } from '../../../../harness/support/time.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import { ProblemError } from '../../../../src/client.ts';

validateResponses();

/** Starts a single master with these messages, and a client of it. */
async function startWith(t: TestContext, messages: readonly string[]) {
  const { master, nodes } = await startNodes(t);
  const client = clientOf(nodes);
  if (messages.length > 0) await client.append(messages);
  return { master, client };
}

describe('an append with expectedLength', () => {
  it('succeeds only at that length, and a retry with its key is a duplicate', async (t) => {
    const { client } = await startWith(t, ['a']);
    const first = await client.append('b', { expectedLength: 1, key: 'k' });
    assert.equal(first.seq, 2);
    await assert.rejects(client.append('c', { expectedLength: 1 }), /412 length-differs: .* 2;/);
    await client.append(['d', 'e'], { expectedLength: 2 });
    const again = await client.append('b', { expectedLength: 1, key: 'k' });
    assert.deepEqual([again.seq, again.isDuplicate], [2, true]);
    assert.deepEqual((await client.read()).messages, ['a', 'b', 'd', 'e']);
  });

  it('succeeds for exactly one of 20 concurrent calls', async (t) => {
    const { client } = await startWith(t, []);
    const racing = Array.from({ length: 20 }, (_, i) =>
      client.append(`${i}`, { expectedLength: 0 }),
    );
    const outcomes = await Promise.allSettled(racing);
    const lost = outcomes.filter(({ status }) => status === 'rejected');
    assert.equal(lost.length, 19);
    for (const { reason } of lost as PromiseRejectedResult[]) {
      assert(reason instanceof ProblemError && reason.problem === 'length-differs');
    }
    assert.equal((await client.read()).length, 1);
  });
});

describe('the option last', () => {
  it('returns at most the last N messages, and 400 if it is negative or combined with from', async (t) => {
    const { client } = await startWith(t, ['a', 'b', 'c']);
    const messagesOf = async (last: number) => (await client.read({ last })).messages;
    assert.deepEqual(await messagesOf(2), ['b', 'c']);
    assert.deepEqual(await messagesOf(9), ['a', 'b', 'c']);
    assert.deepEqual(await messagesOf(0), []);
    const entries = await collected(
      client.readAll({ last: 2, readConcern: 'majority', minSeq: 3 }),
    );
    assert.deepEqual(seqsOf(entries), [2, 3]);
    assert.deepEqual(await collected(client.readAll({ last: 0 })), []);
    const badRange = { problem: 'bad-range', status: 400 };
    await assert.rejects(client.read({ from: 1, last: 1 }), badRange);
    await assert.rejects(client.read({ last: -1 }), badRange);
    await assert.rejects(client.tail({ from: 1, last: 1 }).next(), badRange);
  });

  it("fails over from a node that is catching up, after that node's share of waitMs", async (t) => {
    disableMasterSearch(t);
    const lagging = await fakeNode(t, rejectWith(503, 'not-caught-up', { length: 1, minSeq: 3 }));
    const { master } = await startWith(t, ['a', 'b', 'c']);
    const { messages } = await clientOf([lagging, master]).read({ last: 2 });
    assert.deepEqual(messages, ['b', 'c']);
    assert.match(`${lagging.seen[0]?.headers.prefer}`, /^wait=3$/);
  });

  it('starts a tail with the last N messages, or with the next one for 0', async (t) => {
    const { client } = await startWith(t, ['a', 'b', 'c']);
    const newest = client.tail({ last: 2 });
    assert.equal((await newest.next()).value?.message, 'b');
    await newest.return();
    const tail = client.tail({ last: 0 });
    let next: unknown;
    const following = tail.next().then(({ value }) => {
      next = value?.message;
    });
    // The tail may connect after any of these appends, so keep appending until it yields.
    while (next === undefined) await client.append('d');
    assert.equal(next, 'd');
    await following;
    await tail.return();
  });

  it('is replaced by the first event id when a tail reconnects', async (t) => {
    const event = 'id: 6\ndata: {"seq":6,"message":"f"}\n\n';
    const node = await fakeNode(t, (res, _, index) => {
      res.writeHead(200, { 'content-type': 'text/event-stream' });
      if (index === 0) res.end('id: 5\n\n');
      else res.write(event);
    });
    const tail = node.client.tail({ last: 0 });
    assert.equal((await tail.next()).value?.seq, 6);
    assert.equal(node.seen[1]?.headers['last-event-id'], '5');
    await tail.return();
  });
});

describe('the time of a message', () => {
  it('never decreases, and since starts a read or a tail at it', async (t) => {
    const { client, master } = await startWith(t, []);
    const before = new Date();
    await client.append(['a', 'b']);
    const stamped = Date.parse(`${(await client.get(1)).time}`);
    await waitFor('the clock to advance', () => Date.now() > stamped + 5);
    await client.append('c');
    const entries = await collected(client.readAll());
    const [first = assert.fail(), second, third = assert.fail()] = entries.map(
      ({ time = '' }) => time,
    );
    assert.equal(second, first, 'all messages of a batch have the same time');
    assert(first >= before.toISOString() && third > first && third <= new Date().toISOString());
    const since = new Date(third);
    assert.deepEqual((await client.read({ since })).messages, ['c']);
    assert.equal((await collected(client.readAll({ since, limit: 5 })))[0]?.seq, 3);
    assert.deepEqual((await client.read({ since: new Date(Date.now() + NEVER_MS) })).messages, []);
    const tail = client.tail({ since });
    const { value } = await tail.next();
    assert.deepEqual([value?.seq, value?.time], [3, third]);
    await tail.return();
    const response = await request(`${master.url}/messages?since=${third.replace('Z', '+00:00')}`);
    assert.deepEqual(response.body, ['c'], 'an unencoded + in the zone is accepted');
  });
});
