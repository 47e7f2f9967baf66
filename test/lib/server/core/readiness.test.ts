/**
 * Node readiness. A rolling restart that waits for each node to be ready must never destroy the
 * last copy of a message.
 */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type FrameOptions,
  frameOf,
  requestOf,
  restoredOf,
} from '../../../../harness/server/core/fixtures.ts';
import { ManualDisk } from '../../../../harness/server/core/log/manual-disk.ts';
import { NodeHarness } from '../../../../harness/server/core/node-harness.ts';
import { ConsumerReplica } from '../../../../src/lib/server/consumers/table/replica.ts';
import type { Restored } from '../../../../src/lib/server/core/log/replica.ts';
import type { Node } from '../../../../src/lib/server/core/node.ts';

const ignore = () => {};
const NO_CONTACT = 'no contact with a master since this node started';
const NOT_COMPARED = "this node has not compared its log with the master's yet";

/** Incarnation `s/1` of a secondary with a fixed master. */
class Secondary {
  readonly disk: ManualDisk;
  readonly node: Node;

  constructor(restored: Restored | null = null) {
    this.disk = new ManualDisk(restored?.log.length ?? 0);
    const config = { election: null, master: null };
    this.node = new NodeHarness({ id: 's', config }, new ConsumerReplica(this.disk, restored)).node;
  }

  /** Delivers a heartbeat with ballot `by`, addressed to this incarnation by default. */
  heartbeat(by: string, options: FrameOptions = {}): this {
    this.node.heartbeat(requestOf(by, { bootId: 's/1', ...options }), 0, () => 0);
    return this;
  }

  /** Delivers a frame and syncs it. */
  apply(by: string, from: number, texts: string, options: FrameOptions = {}): this {
    this.node.receive(frameOf(by, from, [...texts], options), [1, 1], 0, ignore);
    return this.sync();
  }

  sync(length?: number): this {
    this.disk.sync(length);
    this.node.synced();
    return this;
  }

  /** Asserts why the node is not ready; null means that it is ready. */
  expectReason(reason: string | null): this {
    assert.equal(this.node.notReadyReason, reason);
    return this;
  }
}

describe('Node: a secondary is ready', () => {
  /** The first frame of a stream to this incarnation. */
  const first = { bootId: 's/1', epochs: '1A@1' };

  it('once it has everything committed at first contact, and stays ready despite later lag', () => {
    const secondary = new Secondary()
      .expectReason(NO_CONTACT)
      .heartbeat('1A')
      .expectReason(NOT_COMPARED);
    secondary
      .heartbeat('1A', { committed: 1200 })
      .expectReason('this node has 0 of 1,200 messages');
    secondary.apply('1A', 1, 'ab', { ...first, committed: 4 });
    secondary.expectReason('this node has 2 of 4 messages');
    secondary
      .heartbeat('1A', { committed: 9 })
      .apply('1A', 3, 'c')
      .expectReason('this node has 3 of 4 messages');
    secondary.apply('1A', 4, 'd').expectReason(null);
    secondary.apply('1A', 5, '', { committed: 9 }).expectReason(null);
  });

  it('only once it is complete, because recovery relies on complete nodes', () => {
    const secondary = new Secondary().apply('1A', 1, 'a', { ...first, completeFrom: 2 });
    assert.equal(secondary.expectReason('this node has 1 of 2 messages').node.isComplete, false);
    assert.equal(secondary.apply('1A', 2, 'b').expectReason(null).node.isComplete, true);
  });

  it('immediately if the log is empty', () => {
    new Secondary().apply('1A', 1, '', first).expectReason(null);
  });

  it('only once the entries are durable', () => {
    const secondary = new Secondary();
    secondary.node.receive(
      frameOf('1A', 1, ['a', 'b'], { ...first, committed: 2 }),
      [1, 1],
      0,
      ignore,
    );
    secondary.sync(1).expectReason('this node has 1 of 2 messages').sync().expectReason(null);
  });

  it('after a restart with its log, once it has caught up with the master', () => {
    const secondary = new Secondary(restoredOf('1A:ab', '1A'))
      .expectReason(NO_CONTACT)
      .heartbeat('1A');
    secondary
      .apply('1A', 3, 'c', { ...first, committed: 4 })
      .expectReason('this node has 3 of 4 messages');
    secondary.apply('1A', 4, 'd').expectReason(null);
  });

  it('only with all entries that the current master took over, and stays ready after a failover', () => {
    const secondary = new Secondary().apply('1A', 1, 'a', { ...first, committed: 2 });
    secondary.apply('2B', 2, 'b', { ...first, epochs: '1A@1 2B@4' }).expectReason(NOT_COMPARED);
    secondary.apply('2B', 3, 'c').expectReason(null);
    secondary.heartbeat('3C', { committed: 9 }).expectReason(null);
    secondary
      .apply('3C', 4, '', { ...first, epochs: '1A@1 2B@4 3C@7', committed: 9 })
      .expectReason(null);
  });

  it('only after catching up again if a trim forced it to restart its log', () => {
    const secondary = new Secondary().apply('1A', 1, 'a', first).expectReason(null);
    secondary.apply('1A', 5, 'e', { ...first, start: 5, committed: 6 });
    secondary.expectReason('this node has 5 of 6 messages').apply('1A', 6, 'f').expectReason(null);
  });

  it('only on requests addressed to its current incarnation', () => {
    const before = { ...first, bootId: 's/0' };
    new Secondary()
      .heartbeat('1A', { bootId: 's/0' })
      .apply('1A', 1, 'a', before)
      .expectReason(NO_CONTACT);
  });
});

describe("Node: the master's log length", () => {
  it('is known once a master has reported it, however far this node lags', () => {
    const secondary = new Secondary().heartbeat('1A', { committed: 4 });
    const { node } = secondary;
    assert.equal(node.masterLength, null, 'the heartbeat may come from a stale master');
    secondary.apply('1A', 1, 'a', { bootId: 's/1', epochs: '1A@1', committed: 4 });
    assert.equal(node.masterLength, 4);
    assert.equal(secondary.heartbeat('1A', { committed: 6 }).node.masterLength, 6);
    assert.equal(secondary.heartbeat('2B').node.masterLength, null);
    secondary.apply('2B', 2, 'b', { bootId: 's/1', epochs: '1A@1 2B@9' });
    assert.equal(node.masterLength, 8, 'the new master took over 8 entries');
    assert.equal(
      new Secondary().apply('1', 1, 'a').node.masterLength,
      0,
      'a frame without a writer',
    );
  });

  it('is known to the master, but not after it steps down', () => {
    const harness = new NodeHarness({ texts: ['x', 'y'] }).tick(0).tick(3000).is('candidate');
    assert.equal(harness.node.masterLength, null);
    const master = new NodeHarness({ texts: ['x', 'y'] }).elected();
    master.tick(3000).ack('a', 2);
    assert.equal(master.node.masterLength, 2);
    master.master.stepDown('it was replaced');
    assert.equal(master.node.masterLength, null);
    master.heartbeat(9);
    assert.equal(master.receives(9, { committed: 3 }), 'ack');
    assert.equal(master.node.masterLength, 3);
  });

  it('is unknown to a fixed master that has not recovered', () => {
    const harness = new NodeHarness({ config: { election: null } });
    assert.equal(harness.is('master').node.masterLength, null);
  });
});

describe('Node: reads of the newest entries without a master', () => {
  const REFUSED = 'fetch failed: ECONNREFUSED';

  it('are allowed with a complete log, or one that has caught up', () => {
    assert.equal(new NodeHarness({ texts: ['x'] }).node.mayReadWithoutMaster, true);
    const secondary = new Secondary().heartbeat('1A', { committed: 4 });
    assert.equal(secondary.node.mayReadWithoutMaster, false);
    assert.equal(secondary.node.announcedLength, 4);
    secondary.apply('1A', 1, 'a', { bootId: 's/1', epochs: '1A@1', committed: 4 });
    assert.equal(secondary.heartbeat('1A', { committed: 6 }).node.announcedLength, 6);
  });

  it('measure the silence from the start, the last heartbeat or the step-down', () => {
    assert.equal(new NodeHarness().node.masterSilenceMs(700), 0);
    const harness = new NodeHarness().tick(100);
    assert.equal(harness.node.masterSilenceMs(700), 600);
    assert.equal(harness.tick(800).heartbeat(2).node.masterSilenceMs(900), 100);
    const master = new NodeHarness().elected().tick(9000).is('secondary');
    assert.equal(master.node.masterSilenceMs(9050), 50);
  });

  for (const [a, c, isAllowed] of [
    [REFUSED, REFUSED, true],
    ['fetch failed: EHOSTUNREACH', REFUSED, false],
    ['request timed out', 'request timed out', false],
  ] as const) {
    it(`are ${isAllowed ? 'allowed' : 'rejected'} after a step-down with '${a}' and '${c}'`, () => {
      const harness = new NodeHarness({ texts: ['x'] }).elected().tick(3000);
      assert.equal(harness.node.mayReadWithoutMaster, false);
      harness.miss('a', true, a).miss('c', true, c).tick(9000).is('secondary');
      assert.equal(harness.node.mayReadWithoutMaster, isAllowed);
    });
  }

  it("are rejected by a deposed master until it has its successor's log", () => {
    const harness = new NodeHarness({ texts: ['x'] }).elected().heartbeat(9).is('secondary');
    assert.equal(harness.node.mayReadWithoutMaster, false);
    assert.equal(harness.receives(9), 'ack');
    assert.equal(harness.node.mayReadWithoutMaster, true);
  });
});

describe('Node: a member is ready', () => {
  it('after being the master, as long as it keeps its log', () => {
    const harness = new NodeHarness({ texts: ['x'] }).elected().heartbeat(9);
    assert.equal(harness.is('secondary').node.notReadyReason, null);
  });

  it('with a new disk only once the member list names that disk, because it cannot vote before', () => {
    const harness = new NodeHarness({ isComplete: false }).tick(0).heartbeat(2, { bootId: 'b/1' });
    assert.equal(harness.receives(2, { bootId: 'b/1' }), 'ack');
    const reason = 'the new disk of this node is not in the member list yet';
    assert.equal(harness.node.notReadyReason, reason);
    const { memberList } = harness.node;
    const list = {
      ...(memberList ?? assert.fail('a member always has a member list')),
      logId: 'L',
      epoch: 2,
    };
    const seats = (disk: string) =>
      list.members.map((member) => (member.id === 'b' ? { ...member, disk } : member));
    harness.heartbeat(2, { list: { ...list, version: 1, members: seats('b/1') } });
    assert.equal(harness.node.notReadyReason, null);
    const others = list.members.filter(({ id }) => id !== 'b');
    harness.heartbeat(2, { list: { ...list, version: 2, members: others } });
    assert.equal(
      harness.is('reader').node.notReadyReason,
      null,
      'a read replica needs no voter slot',
    );
  });
});
