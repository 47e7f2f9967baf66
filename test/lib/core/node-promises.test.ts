/** The state of a member that has promised a candidate's ballot, and when it campaigns itself. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { HeartbeatRequest } from '../../../src/lib/core/protocol.ts';
import { NodeStage } from './node-stage.ts';

const member = (options = {}) => new NodeStage({ isComplete: false, ...options });

describe('a member that has promised the ballot of a candidate', () => {
  it('gives it the time to take over, and does not take the former master for the present one', () => {
    const stage = new NodeStage().tick(0).hears(1).follows('a').at(1000);
    assert.equal(stage.isAskedBy('c', 2, { handover: { epoch: 1, writer: 'a1' } }), null);
    assert.equal(stage.follows(null).node.epoch, 2);
    const wakesAt = stage.node.nextWakeAt();
    assert.ok(wakesAt >= 1000 + 3000, `it wakes at ${wakesAt}`);
    stage.at(1500).hears(2, {}, 'c').follows('c');
  });
});

describe('a member that has promised the birth of a log', () => {
  const birth = { isBirth: true, bootId: 'b/1' };

  it('is complete, and waits for the log before it stands', () => {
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
  const table: [what: string, stage: NodeStage, more: Partial<HeartbeatRequest>, kept: number][] = [
    ['the prepare begins no log', member(), { bootId: 'b/1' }, 2],
    ['it was for another run', member(), { isBirth: true, bootId: 'b/0' }, 0],
    ['it was for nobody in particular', member(), { isBirth: true, bootId: null }, 2],
    ['it has a log, of which it may lack a part', member({ texts: ['x'] }), birth, 2],
    ['its disk has room for the promise alone', roomForPromise, birth, 2],
    ['its disk has no room for the promise', noRoom, birth, 0],
  ];
  for (const [what, stage, more, kept] of table) {
    it(`is not complete if ${what}`, () => {
      stage.isAskedBy('a', 2, more);
      assert.deepEqual([stage.node.isComplete, stage.replica.durableBallot.epoch], [false, kept]);
    });
  }
});
