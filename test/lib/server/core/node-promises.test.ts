/** The state of a member that has promised a candidate's ballot, and when it campaigns itself. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NodeHarness } from '../../../../harness/server/core/node-harness.ts';
import type { HeartbeatRequest } from '../../../../src/lib/server/core/rpc.ts';

const member = (options = {}) => new NodeHarness({ isComplete: false, ...options });

describe("a member that has promised a candidate's ballot", () => {
  it('forgets the former master and waits a full election timeout', () => {
    const harness = new NodeHarness().tick(0).heartbeat(1).follows('a').at(1000);
    assert.equal(harness.prepareFrom('c', 2, { handover: { epoch: 1, writer: 'a1' } }), null);
    assert.equal(harness.follows(null).node.epoch, 2);
    const wakesAt = harness.node.nextWakeAt();
    assert.ok(wakesAt >= 1000 + 3000, `it wakes at ${wakesAt}`);
    harness.at(1500).heartbeat(2, {}, 'c').follows('c');
  });
});

describe('a member that has promised to bootstrap a log', () => {
  const bootstrap = { isBootstrap: true, bootId: 'b/1' };

  it('is complete, and does not campaign until it has received the log', () => {
    const harness = member().tick(0);
    assert.equal(harness.prepareFrom('a', 1, bootstrap), null);
    assert.equal(harness.node.isComplete, true);
    assert.deepEqual(harness.takeEvents(), ['joined-log', 'epoch-seen', 'became-complete']);
    harness.tick(9000).tick(20_000).did();
    assert.equal(harness.receives(1), 'ack');
    harness.tick(40_000).did('poll a', 'poll c');
  });

  const noRoom = member({ hasDisk: true });
  noRoom.disk.isFull = true;
  const roomForPromise = member({ hasDisk: true });
  roomForPromise.disk.markComplete = () => false;
  const table: [
    what: string,
    harness: NodeHarness,
    more: Partial<HeartbeatRequest>,
    epoch: number,
  ][] = [
    ['the prepare is not a bootstrap', member(), { bootId: 'b/1' }, 2],
    ['the prepare was for another incarnation', member(), { isBootstrap: true, bootId: 'b/0' }, 0],
    ['the prepare has no bootId', member(), { isBootstrap: true, bootId: null }, 2],
    ['it already has a log, which may be partial', member({ texts: ['x'] }), bootstrap, 2],
    ['its disk has room only for the promise', roomForPromise, bootstrap, 2],
    ['its disk has no room for the promise', noRoom, bootstrap, 0],
  ];
  for (const [what, harness, more, durableEpoch] of table) {
    it(`is not complete if ${what}`, () => {
      harness.prepareFrom('a', 2, more);
      assert.deepEqual(
        [harness.node.isComplete, harness.replica.durableBallot.epoch],
        [false, durableEpoch],
      );
    });
  }
});
