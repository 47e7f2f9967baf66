import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { messagesOf } from '../support.ts';
import { keptOf, replyOf } from './frames.ts';
import { NEVER, Stage } from './stage.ts';

/** A master of epoch 1 with open streams to s1 and s2. alice waits for seq 1 and bob for seq 2. */
function usual(stage = new Stage({ heartbeatMs: 1000 }).allUp()): Stage {
  stage.append('a', { w: 3, as: 'alice' }).append('b', { w: 2, waitMs: 5000, as: 'bob' });
  return stage.tick(1000).skip();
}

const heard = (epoch: number, writer: string) => {
  return { logId: 'L', epoch, prepareReply: replyOf(writer) };
};

describe('Master: fenced', () => {
  const ways: [how: string, act: (stage: Stage) => Stage, by: number][] = [
    [
      'a heartbeat with a higher epoch',
      (stage) => stage.beat('s1', 0, { logId: 'L', epoch: 3 }),
      3,
    ],
    [
      'a heartbeat with a greater writer in its epoch',
      (stage) => stage.beat('s1', 0, heard(1, 'X')),
      1,
    ],
    ['an ack with a higher epoch', (stage) => stage.ack('s1', 0, { epoch: 2 }), 2],
    ['a stream rejected with a higher epoch', (stage) => stage.refuse('s1', 4), 4],
    ['a stream rejected with its own epoch', (stage) => stage.refuse('s1', 1), 1],
    ['a stream rejected as stale without an epoch', (stage) => stage.refuse('s1', 0), 0],
  ];
  for (const [how, act, by] of ways) {
    it(`by ${how} ends all waits, rejects appends and still serves reads`, () => {
      const stage = act(usual()).did('abort s1', 'abort s2', 'bob fenced', 'alice fenced');
      const { master } = stage;
      assert.deepEqual([master.waiting, master.fencedBy], [0, by]);
      const event = { level: 'error', event: 'fenced', fields: { epoch: 1, by } };
      assert.deepEqual(stage.logEvents.at(-1), event);
      const refused = `rejected {"problem":"fenced","epoch":${by}}`;
      assert.deepEqual([stage.answerTo('c'), stage.await(1, 1)], [refused, refused]);
      assert.deepEqual(master.writeRefusal(), { kind: 'rejected', problem: 'fenced', epoch: by });
      assert.deepEqual([master.status(), master.epoch], ['read-only', 1]);
      assert.deepEqual(messagesOf(master.log), ['a', 'b']);
      stage.heldBy(1, 'master');
    });

    it(`by ${how} ignores all later responses and timers`, () => {
      const stage = act(usual()).skip();
      stage.logEvents.length = 0;
      stage.ack('s1', 2).ack('s2', 2).fail('s2').refuse('s2', 9).beat('s1', 2, { epoch: 9 });
      stage.beat('s2', 2).miss('s1').tick(60_000);
      stage.master.flush(60_000);
      assert.deepEqual(stage.did().wakesAt(NEVER).logEvents, []);
      assert.equal(stage.master.fencedBy, by);
    });
  }
});

describe('Master: not fenced', () => {
  const other = { logId: 'M', epoch: 9 };
  const table: [why: string, act: (stage: Stage) => Stage][] = [
    ['by a heartbeat for a different log', (stage) => stage.beat('s1', 0, other)],
    ['by an ack for a different log', (stage) => stage.ack('s1', 0, other)],
    ['by a smaller writer in its epoch', (stage) => stage.beat('s1', 0, heard(1, 'A'))],
    [
      'by a response on a stream that has ended',
      (stage) => stage.fail('s1').ack('s1', 0, { epoch: 9 }).refuse('s1', 9),
    ],
  ];
  for (const [why, act] of table) {
    it(why, () => {
      const { master } = act(usual());
      assert.deepEqual([master.fencedBy, master.waiting], [null, 2]);
    });
  }

  it('by a rejection with a lower epoch, which counts as a plain failure', () => {
    const restored = keptOf('', '4A');
    const stage = usual(new Stage({ heartbeatMs: 1000, restored }).allUp()).refuse('s1', 4);
    const { master } = stage.sees('s1', { failures: 1, lastError: 'HTTP 409' });
    assert.deepEqual([master.epoch, master.fencedBy, master.waiting], [5, null, 2]);
    stage.refuse('s2', 5);
    assert.equal(master.fencedBy, 5);
  });
});
