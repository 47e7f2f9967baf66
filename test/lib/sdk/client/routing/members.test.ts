/** How the client reads and changes the membership. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import {
  clientOf,
  type FakeNode,
  fakeNode,
  type Handler,
  inTurn,
  json,
  rejectWith,
} from '../../../../../harness/sdk/client/support.ts';
import { freePort } from '../../../../../harness/support/nodes/port.ts';
import type { Retry } from '../../../../../src/client.ts';

const LIST = {
  epoch: 4,
  version: 2,
  members: [{ id: 'a', url: 'http://a:8080', disk: 'first:a' }],
  readers: [{ id: 'd', url: 'http://d:8080' }],
};

/**
 * A fake node that sends these responses in order and repeats the last one, with its client's
 * retries.
 */
async function scriptedNode(t: TestContext, ...handlers: Handler[]) {
  const retries: Retry[] = [];
  const onRetry = (retry: Retry) => retries.push(retry);
  return { ...(await fakeNode(t, inTurn(...handlers), { onRetry })), retries };
}

const done: Handler = (res) => json(res, 200, LIST);
const pending: Handler = (res) => json(res, 202, LIST);

describe('a membership change', () => {
  it('sends the cluster token and URL-encodes the id', async (t) => {
    const { client, seen } = await scriptedNode(t, done);
    const clusterToken = 'secret';
    const added = await client.addMember('d:[1]', { clusterToken });
    assert.deepEqual(added, { ...LIST, status: 'acknowledged' });
    await client.removeMember('a/b', { clusterToken });
    assert.deepEqual(
      seen.map(({ method, url, headers }) => `${method} ${url} ${headers.authorization}`),
      ['PUT /members/d%3A%5B1%5D Bearer secret', 'DELETE /members/a%2Fb Bearer secret'],
    );
  });

  it('is retried after no-master, reader-behind, change-under-way, a reset and a 202', async (t) => {
    const { client, seen, retries } = await scriptedNode(
      t,
      rejectWith(503, 'no-master'),
      rejectWith(409, 'reader-behind'),
      rejectWith(409, 'change-under-way'),
      (res) => res.socket?.resetAndDestroy(),
      pending,
      done,
    );
    assert.equal((await client.addMember('d')).status, 'acknowledged');
    assert.equal(seen.length, 6);
    assert.equal(retries.length, 4, 'one backoff per failure');
  });

  it('ends after waitMs, with the last rejection or the status pending', async (t) => {
    const behind = await scriptedNode(t, rejectWith(409, 'reader-behind'));
    await assert.rejects(behind.client.addMember('d', { waitMs: 30 }), {
      problem: 'reader-behind',
    });
    assert.equal(behind.seen[0]?.headers.prefer, 'wait=1');
    const { client, seen } = await scriptedNode(t, pending);
    assert.equal((await client.removeMember('d', { waitMs: 0 })).status, 'pending');
    assert.deepEqual([seen.length, seen[0]?.headers.prefer], [1, 'wait=0']);
    await assert.rejects(client.addMember('d', { waitMs: -1 }), RangeError);
  });

  const problems = ['no-disk', 'name-taken', 'too-few-members', 'is-master', 'fixed-members'];
  for (const name of problems) {
    it(`is not retried after 409 ${name}`, async (t) => {
      const { client, seen } = await scriptedNode(t, rejectWith(409, name));
      await assert.rejects(client.addMember('d'), { name: 'ProblemError', problem: name });
      assert.equal(seen.length, 1);
    });
  }
});

describe('members()', () => {
  it("returns the master's list, or another node's if no master responds", async (t) => {
    const base = { status: 'ok', epoch: 1, length: 0 };
    const nodes = await Promise.all(
      [{ role: 'secondary' }, { role: 'master', secondaries: [] }].map((fields) => {
        const health = { ...base, nodeId: fields.role, ...fields };
        const list = { ...LIST, epoch: fields.role };
        return fakeNode(t, (res, { url }) => json(res, 200, url === '/health' ? health : list));
      }),
    );
    assert.equal((await clientOf(nodes).members()).epoch, 'master');
    const down = { url: `http://127.0.0.1:${await freePort()}` };
    assert.equal((await clientOf([down, nodes[0] as FakeNode]).members()).epoch, 'secondary');
    const malformed = await scriptedNode(t, (res) => json(res, 200, { members: 'a' }));
    await assert.rejects(malformed.client.members(), { name: 'NoAnswerError' });
  });
});
