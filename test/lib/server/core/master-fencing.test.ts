import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { replyOf, restoredOf } from '../../../../harness/server/core/fixtures.ts';
import { MasterHarness, NEVER } from '../../../../harness/server/core/master-harness.ts';
import { messagesOf } from '../../../../harness/server/support.ts';

/** A master of epoch 1 with open streams to s1 and s2. alice waits for seq 1 and bob for seq 2. */
function withWaiters(harness = new MasterHarness({ heartbeatMs: 1000 }).allUp()): MasterHarness {
  harness.append('a', { w: 3, as: 'alice' }).append('b', { w: 2, waitMs: 5000, as: 'bob' });
  return harness.tick(1000).skip();
}

const promised = (epoch: number, writer: string) => {
  return { logId: 'L', epoch, prepareReply: replyOf(writer) };
};

describe('Master: fenced', () => {
  const ways: [how: string, act: (harness: MasterHarness) => MasterHarness, by: number][] = [
    [
      'a heartbeat with a higher epoch',
      (harness) => harness.beat('s1', 0, { logId: 'L', epoch: 3 }),
      3,
    ],
    [
      'a heartbeat with a greater writer in its epoch',
      (harness) => harness.beat('s1', 0, promised(1, 'X')),
      1,
    ],
    ['an ack with a higher epoch', (harness) => harness.ack('s1', 0, { epoch: 2 }), 2],
    ['a stream rejected with a higher epoch', (harness) => harness.rejectStale('s1', 4), 4],
    ['a stream rejected with its own epoch', (harness) => harness.rejectStale('s1', 1), 1],
    ['a stream rejected as stale without an epoch', (harness) => harness.rejectStale('s1', 0), 0],
  ];
  for (const [how, act, by] of ways) {
    it(`by ${how} ends all waits, rejects appends and still serves reads`, () => {
      const harness = act(withWaiters()).did('abort s1', 'abort s2', 'bob fenced', 'alice fenced');
      const { master } = harness;
      assert.deepEqual([master.waiting, master.fencedBy], [0, by]);
      const event = { level: 'error', event: 'fenced', fields: { epoch: 1, by } };
      assert.deepEqual(harness.logEvents.at(-1), event);
      const rejected = `rejected {"problem":"fenced","epoch":${by}}`;
      assert.deepEqual([harness.tryAppend('c'), harness.await(1, 1)], [rejected, rejected]);
      assert.deepEqual(master.writeRejection(), { kind: 'rejected', problem: 'fenced', epoch: by });
      assert.deepEqual([master.status(), master.epoch], ['read-only', 1]);
      assert.deepEqual(messagesOf(master.log), ['a', 'b']);
      harness.ackedBy(1, 'master');
    });

    it(`by ${how} ignores all later responses and timers`, () => {
      const harness = act(withWaiters()).skip();
      harness.logEvents.length = 0;
      harness.ack('s1', 2).ack('s2', 2).fail('s2').rejectStale('s2', 9).beat('s1', 2, { epoch: 9 });
      harness.beat('s2', 2).miss('s1').tick(60_000);
      harness.master.flush(60_000);
      assert.deepEqual(harness.did().wakesAt(NEVER).logEvents, []);
      assert.equal(harness.master.fencedBy, by);
    });
  }
});

describe('Master: not fenced', () => {
  const other = { logId: 'M', epoch: 9 };
  const table: [why: string, act: (harness: MasterHarness) => MasterHarness][] = [
    ['by a heartbeat for a different log', (harness) => harness.beat('s1', 0, other)],
    ['by an ack for a different log', (harness) => harness.ack('s1', 0, other)],
    ['by a smaller writer in its epoch', (harness) => harness.beat('s1', 0, promised(1, 'A'))],
    [
      'by a response on a stream that has ended',
      (harness) => harness.fail('s1').ack('s1', 0, { epoch: 9 }).rejectStale('s1', 9),
    ],
  ];
  for (const [why, act] of table) {
    it(why, () => {
      const { master } = act(withWaiters());
      assert.deepEqual([master.fencedBy, master.waiting], [null, 2]);
    });
  }

  it('by a rejection with a lower epoch, which counts as a plain failure', () => {
    const restored = restoredOf('', '4A');
    const harness = withWaiters(
      new MasterHarness({ heartbeatMs: 1000, restored }).allUp(),
    ).rejectStale('s1', 4);
    const { master } = harness.expectPeer('s1', { failures: 1, lastError: 'HTTP 409' });
    assert.deepEqual([master.epoch, master.fencedBy, master.waiting], [5, null, 2]);
    harness.rejectStale('s2', 5);
    assert.equal(master.fencedBy, 5);
  });
});
