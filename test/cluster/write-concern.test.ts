import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  append,
  assertStatus,
  health,
  messages,
  mustAppend,
  request,
  setFaults,
} from '../../harness/support/http/client.ts';
import { startCluster, startDegraded, startElected } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('write concern, over HTTP', () => {
  it('returns 201 once w nodes store the message, and lists them', async (t) => {
    const { master, secondaries } = await startCluster(t);
    const one = await append(master, { message: 'a', w: 1 });
    assert.equal(one.status, 201);
    assert.equal(one.headers.get('location'), '/messages/1');
    assert.equal(one.body.seq, 1);
    assert(one.body.acked.includes('master'));
    for (const [w, count] of [
      [2, 2],
      ['majority', 2],
      [3, 3],
      ['all', 3],
    ] as const) {
      const { status, body } = await append(master, { message: `w=${w}`, w });
      assert.equal(status, 201);
      assert.equal(body.w, count);
      assert(body.acked.length >= count, `${body.acked} for w=${w}`);
      assert.equal(body.acked.length + body.pending.length, 3);
    }
    const unnamed = await append(master, { message: 'all' });
    assert.deepEqual(unnamed.body.acked, ['master', 's1', 's2']);
    const expected = ['a', 'w=2', 'w=majority', 'w=3', 'w=all', 'all'];
    for (const node of [master, ...secondaries]) assert.deepEqual(await messages(node), expected);
  });

  it('returns 202 when Prefer: wait expires, and lets any client wait for w later', async (t) => {
    const { master, startSecond } = await startDegraded(t);
    const stored = await append(master, { message: 'm', w: 3 }, { prefer: 'wait=0' });
    assert.equal(stored.status, 202);
    assert.equal(stored.headers.get('preference-applied'), 'wait=0');
    assert.equal(stored.headers.get('location'), '/messages/1');
    assert.equal(stored.body.pending.includes('s2'), true);
    const async = await append(master, { message: 'n', w: 3 }, { prefer: 'respond-async' });
    assert.equal(async.status, 202);
    const early = await request(`${master.url}/messages/1?w=3`, { headers: { prefer: 'wait=0' } });
    assert.equal(early.status, 202);
    const pending = request(`${master.url}/messages/1?w=all`);
    await waitFor('the request to wait', async () => (await health(master)).waiting === 1);
    await startSecond();
    const { status, body } = await pending;
    assert.equal(status, 200);
    assert.deepEqual(body, {
      seq: 1,
      time: body.time,
      message: 'm',
      epoch: 1,
      acked: ['master', 's1', 's2'],
      pending: [],
    });
  });
});

describe('w=1 with an elected master', () => {
  it('waits for a majority if the append is conditional or a retry', async (t) => {
    const [, master, ...others] = await startElected(t);
    for (const member of others) await setFaults(member, { delayMs: 600_000 });
    const key = { 'idempotency-key': 'once' };
    await mustAppend(master, { message: 'a', w: 1 }, key);
    const prefer = 'wait=0.2';
    const responses = [
      await append(master, { message: 'a', w: 1 }, { ...key, prefer }),
      await append(master, { message: 'b', w: 1, expectedLength: 1 }, { prefer }),
      await append(master, { message: 'c', w: 1, unless: { tags: ['c'] } }, { prefer }),
    ];
    for (const { status, body } of responses) assert.deepEqual([status, body.w], [202, 2]);
  });

  it('waits for an election before it gets 503', async (t) => {
    const [, master, other, alone] = await startElected(t);
    await Promise.all([master.kill(), other.kill()]);
    await waitFor('the loss of the master', async () => (await health(alone)).master === null);
    const beganAt = performance.now();
    const response = append(alone, { message: 'a', w: 1 }, { prefer: 'wait=1' });
    await assertStatus('503 no-master', response);
    const tookMs = performance.now() - beganAt;
    assert(tookMs > 900, `it waited only ${tookMs} ms`);
  });
});
