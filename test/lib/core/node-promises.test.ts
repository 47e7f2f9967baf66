/** The state of a member that has promised a candidate's ballot, and when it campaigns itself. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { HeartbeatRequest } from '../../../src/lib/core/protocol.ts';
import { NodeStage } from './node-stage.ts';

const member = (options = {}) => new NodeStage({ isComplete: false, ...options });

describe("a member that has promised a candidate's ballot", () => {
  it('forgets the former master and waits a full election timeout', () => {
    const stage = new NodeStage().tick(0).hears(1).follows('a').at(1000);
    assert.equal(stage.isAskedBy('c', 2, { handover: { epoch: 1, writer: 'a1' } }), null);
    assert.equal(stage.follows(null).node.epoch, 2);
    const wakesAt = stage.node.nextWakeAt();
    assert.ok(wakesAt >= 1000 + 3000, `it wakes at ${wakesAt}`);
    stage.at(1500).hears(2, {}, 'c').follows('c');
  });
});

describe('a member that has promised to bootstrap a log', () => {
  const birth = { isBootstrap: true, bootId: 'b/1' };

  it('is complete, and does not campaign until it has received the log', () => {
    const stage = member().tick(0);
    assert.equal(stage.isAskedBy('a', 1, birth), null);
    assert.equal(stage.node.isComplete, true);
    assert.deepEqual(stage.said(), ['joined-log', 'epoch-seen', 'became-complete']);
    stage.tick(9000).tick(20_000).did();
    assert.equal(stage.receives(1), 'ack');
    stage.tick(40_000).did('poll a', 'poll c');
  });

  const noRoom = member({ hasDisk: true });
  noRoom.disk.isFull = true;
  const roomForPromise = member({ hasDisk: true });
  roomForPromise.disk.complete = () => false;
  const table: [
    what: string,
    harness: NodeStage,
    more: Partial<HeartbeatRequest>,
    epoch: number,
  ][] = [
    ['the prepare is not a bootstrap', member(), { bootId: 'b/1' }, 2],
    ['the prepare was for another incarnation', member(), { isBootstrap: true, bootId: 'b/0' }, 0],
    ['the prepare has no bootId', member(), { isBootstrap: true, bootId: null }, 2],
    ['it already has a log, which may be partial', member({ texts: ['x'] }), birth, 2],
    ['its disk has room only for the promise', roomForPromise, birth, 2],
    ['its disk has no room for the promise', noRoom, birth, 0],
  ];
  for (const [what, stage, more, kept] of table) {
    it(`is not complete if ${what}`, () => {
      stage.isAskedBy('a', 2, more);
      assert.deepEqual([stage.node.isComplete, stage.replica.durableBallot.epoch], [false, kept]);
    });
  }
});
