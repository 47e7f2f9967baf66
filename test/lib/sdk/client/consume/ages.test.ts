/** An age in the `since` of a replay or a reset means the time of the call, by the cluster's clock. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { INFO } from '../../../../../harness/sdk/client/consume/fake-node.ts';
import {
  fakeNode,
  type Handler,
  inTurn,
  json,
  rejectWith,
} from '../../../../../harness/sdk/client/support.ts';

const NODE_TIME = Date.parse('2001-01-01T12:00:00Z');
const succeed: Handler = (res) => json(res, 200, { ...INFO, from: 1, replayed: 0, dropped: 0 });
const reportTime: Handler = (res) => json(res, 200, {}, { 'node-time': String(NODE_TIME) });

for (const method of ['replayConsumer', 'resetConsumer'] as const) {
  describe(method, () => {
    it('sends the time of the call in every attempt', async (t) => {
      let nowMs = 0;
      t.mock.method(performance, 'now', () => nowMs);
      const failLater: Handler = (res) => {
        nowMs += 60_000;
        rejectWith(503, 'no-master')(res);
      };
      const responses = inTurn(failLater, reportTime, failLater, succeed);
      const { client, seen } = await fakeNode(t, responses, { onRetry() {} });
      await client[method]('jobs', { since: '1h' });
      const body = '{"since":"2001-01-01T10:59:00.000Z"}';
      assert.deepEqual([seen[2]?.body, seen[3]?.body], [body, body]);
    });

    for (const [cause, health] of [
      ['the node does not report its clock', succeed],
      ['a proxy rejects /health', (res) => void res.writeHead(403).end()],
    ] as [string, Handler][]) {
      it(`sends the age if ${cause}`, async (t) => {
        const { client, seen } = await fakeNode(t, inTurn(health, succeed));
        await client[method]('jobs', { since: '1h' });
        assert.equal(seen[1]?.body, '{"since":"1h"}');
      });
    }
  });
}

for (const method of ['previewConsumerReplay', 'previewConsumerReset'] as const) {
  it(`${method} sends the time of the call`, async (t) => {
    t.mock.method(performance, 'now', () => 0);
    const { client, seen } = await fakeNode(t, inTurn(reportTime, succeed));
    await client[method]('jobs', { since: '1h' });
    assert.match(seen[1]?.url as string, /\?since=2001-01-01T11%3A00%3A00.000Z$/);
  });
}
