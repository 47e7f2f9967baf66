/** A receipt lists the nodes that had acknowledged the message when its write concern was met. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { serveRoutes } from '../../../../harness/server/api/served-routes.ts';
import { Log } from '../../../../src/lib/server/core/log/log.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';
import type { WaitListener } from '../../../../src/lib/server/core/placement.ts';

/** A fake master with one entry on two nodes, one of which is lost right after its ack. */
function losingPort(): object {
  const log = new Log();
  log.append(packMessages(['a']), { epoch: 1, writer: 'w' });
  let acked = ['master', 's1'];
  const accept = (isDuplicate: boolean) => {
    queueMicrotask(() => {
      acked = ['master'];
    });
    return { kind: 'accepted', seq: 1, count: 1, w: 2, isDuplicate, wait: 'acked' };
  };
  const holders = () => ({ acked, pending: ['s1'].filter((id) => !acked.includes(id)) });
  const master = { log, holders, cancel() {} };
  const logState = { log, length: 1, committed: 1, logId: 'L', logEpoch: 1 };
  return {
    core: { ...logState, role: 'master', master, activeMaster: master },
    now: () => 0,
    whenHandedOver: () => false,
    append: () => accept(true),
    await: () => accept(false),
  };
}

describe('a receipt', () => {
  const headers = { 'content-type': 'application/json' };
  const repeat = { method: 'POST', headers, body: '{"message":"a","w":2}' };
  for (const [kind, path, init] of [
    ['a duplicate append', '/messages', repeat],
    ['GET /messages/{seq}?w=', '/messages/1?w=2', {}],
  ] as const) {
    it(`for ${kind} that needs no wait lists the acks at that moment`, async (t) => {
      const call = await serveRoutes(t, losingPort());
      const { status, body } = await call(path, init);
      assert.deepEqual([status, body.acked, body.pending], [200, ['master', 's1'], []]);
    });
  }

  it('for an append that waited reports the final value of w', async (t) => {
    // The client requested all of three nodes, and one member has since been removed.
    const wait = { seq: 1, w: 3 };
    const append = (_: unknown, listener: WaitListener) => {
      setImmediate(() => {
        wait.w = 2;
        listener.onWaitEnd('acked');
      });
      return { kind: 'accepted', seq: 1, count: 1, w: 3, isDuplicate: false, wait };
    };
    const port = { ...losingPort(), append };
    const call = await serveRoutes(t, port);
    const { status, body } = await call('/messages', repeat);
    assert.deepEqual([status, body.w], [201, 2]);
  });
});
