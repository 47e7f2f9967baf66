import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  acks,
  frameOf,
  health,
  messages,
  replicate,
  request,
} from '../../harness/support/http/client.ts';
import { openStream } from '../../harness/support/http/replication-stream.ts';
import { startSecondary } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('POST /replicate on a secondary', () => {
  it('acknowledges a single frame sent as a plain request, as by curl', async (t) => {
    const node = await startSecondary(t);
    const empty = await request(`${node.url}/heartbeat`);
    assert.equal(empty.body.logId, null);
    assert.equal(empty.body.epoch, 0);
    const response = await replicate(node, [frameOf(1, 'msg1')]);
    assert.equal(response.status, 200);
    assert.equal(response.headers.get('content-type'), 'application/x-ndjson');
    const { bootId } = empty.body;
    assert.deepEqual(acks(response), [{ bootId, logId: 'L', epoch: 1, length: 1 }]);
  });

  it('shows 1 - 1 - 1 - 1,2,3,4 when it receives 1, 3, 4, 2', async (t) => {
    const node = await startSecondary(t);
    const shown = [];
    for (const seq of [1, 3, 4, 2]) {
      await replicate(node, [frameOf(seq, `m${seq}`)]);
      shown.push((await messages(node)).join());
    }
    assert.deepEqual(shown, ['m1', 'm1', 'm1', 'm1,m2,m3,m4']);
    assert.equal((await health(node)).held, 0);
  });

  it('returns 400 for a malformed frame and closes the connection', async (t) => {
    const node = await startSecondary(t);
    for (const [line, problem] of [
      ['{}', 'bad-request'],
      ['{', 'bad-json'],
      ['', 'bad-request'],
    ] as const) {
      const { status, headers, body } = await replicate(node, [line]);
      assert.deepEqual([status, body.type], [400, `/problems/${problem}`]);
      assert.equal(headers.get('connection'), 'close');
    }
  });

  it('acknowledges frames in order, including duplicates, and stops at a rejected frame', async (t) => {
    const node = await startSecondary(t);
    const frames = [
      frameOf(1, 'a'),
      frameOf(3, 'c'),
      frameOf(1, 'a'),
      frameOf(2, 'b'),
      frameOf(1, 'a', 'b', 'c', 'd'),
      frameOf(1, 'x'),
      frameOf(5, 'e'),
    ];
    const lengths = acks(await replicate(node, frames)).map(({ length }) => length);
    assert.deepEqual(lengths, [1, 1, 1, 3, 4]);
    assert.deepEqual(await messages(node), ['a', 'b', 'c', 'd']);
  });

  it('acknowledges the frames before a malformed line, even if they are delayed', async (t) => {
    const node = await startSecondary(t, { FAULT_INJECTION: true, FAULT_DELAY_MS: 200 });
    const response = await replicate(node, [frameOf(1, 'a'), '{', frameOf(2, 'b')]);
    assert.equal(response.status, 200);
    assert.deepEqual(
      acks(response).map(({ length }) => length),
      [1],
    );
    assert.deepEqual(await messages(node), ['a']);
  });

  it('injects the same random failures for the same FAULT_SEED', async (t) => {
    const seeded = { FAULT_INJECTION: true, FAULT_ERROR_RATE: 0.5, FAULT_SEED: 42 };
    const statuses = async () => {
      const node = await startSecondary(t, seeded);
      const results = [];
      for (let i = 0; i < 12; i += 1)
        results.push((await replicate(node, [frameOf(1, 'a')])).status);
      return results;
    };
    const firstRun = await statuses();
    assert.deepEqual(await statuses(), firstRun);
    assert(firstRun.includes(500) && firstRun.includes(200), String(firstRun));
  });

  it('is ready once it has every entry that was committed at first contact', async (t) => {
    const node = await startSecondary(t);
    assert.equal((await request(`${node.url}/livez`)).status, 200);
    const ready = async () => {
      const { status, body } = await request(`${node.url}/readyz`);
      return status === 200 ? 'ready' : `${status} ${body.type}: ${body.detail}`;
    };
    const notReady = '503 /problems/not-ready:';
    assert.equal(await ready(), `${notReady} no contact with a master since this node started`);
    await replicate(node, [{ ...frameOf(1, 'a'), committed: 2 }]);
    assert.equal(await ready(), `${notReady} this node has 1 of 2 messages`);
    await replicate(node, [frameOf(2, 'b')]);
    assert.equal(await ready(), 'ready');
  });

  it('discards the torn last line of a broken stream', async (t) => {
    const node = await startSecondary(t);
    const connection = await openStream(t, node, JSON.stringify(frameOf(2, 'b')));
    connection.destroy();
    await waitFor('the length to settle', async () => (await health(node)).length === 1);
    await replicate(node, [frameOf(2, 'c')]);
    assert.deepEqual(await messages(node), ['a', 'c']);
  });
});
