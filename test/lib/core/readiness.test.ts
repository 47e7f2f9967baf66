/**
 * Node readiness. A rolling restart that waits for each node to be ready must never destroy the
 * last copy of a message.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Replica, type Restored } from '../../../src/lib/core/log/replica.ts';
import type { Node } from '../../../src/lib/core/node.ts';
import { frameOf, keptOf, requestOf, type Told } from './frames.ts';
import { SlowDisk } from './log/slow-disk.ts';
import { NodeStage } from './node-stage.ts';

const ignore = () => {};
const NOT_HEARD = 'no contact with a master since this node started';
const NOT_COMPARED = "this node has not compared its log with the master's yet";

/** Incarnation `s/1` of a secondary with a fixed master. */
class Secondary {
  readonly disk: SlowDisk;
  readonly node: Node;

  constructor(restored: Restored | null = null) {
    this.disk = new SlowDisk(restored?.log.length ?? 0);
    const config = { election: null, master: null };
    this.node = new NodeStage({ id: 's', config }, new Replica(this.disk, restored)).node;
  }

  /** Delivers a heartbeat with ballot `by`, addressed to this incarnation by default. */
  hears(by: string, told: Told = {}): this {
    this.node.heartbeat(requestOf(by, { bootId: 's/1', ...told }), 0, () => 0);
    return this;
  }

  /** Delivers a frame and syncs it. */
  takes(by: string, from: number, texts: string, told: Told = {}): this {
    this.node.receive(frameOf(by, from, [...texts], told), [1, 1], 0, ignore);
    return this.syncs();
  }

  syncs(length?: number): this {
    this.disk.sync(length);
    this.node.synced();
    return this;
  }

  /** Asserts why the node is not ready; null means that it is ready. */
  lacks(lack: string | null): this {
    assert.equal(this.node.lack, lack);
    return this;
  }
}

describe('Node: a secondary is ready', () => {
  /** The first frame of a stream to this incarnation. */
  const first = { bootId: 's/1', epochs: '1A@1' };

  it('once it has everything committed at first contact, and stays ready despite later lag', () => {
    const secondary = new Secondary().lacks(NOT_HEARD).hears('1A').lacks(NOT_COMPARED);
    secondary.hears('1A', { committed: 1200 }).lacks('this node has 0 of 1,200 messages');
    secondary.takes('1A', 1, 'ab', { ...first, committed: 4 });
    secondary.lacks('this node has 2 of 4 messages');
    secondary
      .hears('1A', { committed: 9 })
      .takes('1A', 3, 'c')
      .lacks('this node has 3 of 4 messages');
    secondary.takes('1A', 4, 'd').lacks(null);
    secondary.takes('1A', 5, '', { committed: 9 }).lacks(null);
  });

  it('only once it is complete, because recovery relies on complete nodes', () => {
    const secondary = new Secondary().takes('1A', 1, 'a', { ...first, completeFrom: 2 });
    assert.equal(secondary.lacks('this node has 1 of 2 messages').node.isComplete, false);
    assert.equal(secondary.takes('1A', 2, 'b').lacks(null).node.isComplete, true);
  });

  it('immediately if the log is empty', () => {
    new Secondary().takes('1A', 1, '', first).lacks(null);
  });

  it('only once the entries are durable', () => {
    const secondary = new Secondary();
    secondary.node.receive(
      frameOf('1A', 1, ['a', 'b'], { ...first, committed: 2 }),
      [1, 1],
      0,
      ignore,
    );
    secondary.syncs(1).lacks('this node has 1 of 2 messages').syncs().lacks(null);
  });

  it('after a restart with its log, once it has caught up with the master', () => {
    const secondary = new Secondary(keptOf('1A:ab', '1A')).lacks(NOT_HEARD).hears('1A');
    secondary
      .takes('1A', 3, 'c', { ...first, committed: 4 })
      .lacks('this node has 3 of 4 messages');
    secondary.takes('1A', 4, 'd').lacks(null);
  });

  it('only with all entries that the current master took over, and stays ready after a failover', () => {
    const secondary = new Secondary().takes('1A', 1, 'a', { ...first, committed: 2 });
    secondary.takes('2B', 2, 'b', { ...first, epochs: '1A@1 2B@4' }).lacks(NOT_COMPARED);
    secondary.takes('2B', 3, 'c').lacks(null);
    secondary.hears('3C', { committed: 9 }).lacks(null);
    secondary.takes('3C', 4, '', { ...first, epochs: '1A@1 2B@4 3C@7', committed: 9 }).lacks(null);
  });

  it('only after catching up again if a trim forced it to restart its log', () => {
    const secondary = new Secondary().takes('1A', 1, 'a', first).lacks(null);
    secondary.takes('1A', 5, 'e', { ...first, start: 5, committed: 6 });
    secondary.lacks('this node has 5 of 6 messages').takes('1A', 6, 'f').lacks(null);
  });

  it('only on requests addressed to its current incarnation', () => {
    const before = { ...first, bootId: 's/0' };
    new Secondary().hears('1A', { bootId: 's/0' }).takes('1A', 1, 'a', before).lacks(NOT_HEARD);
  });
});

describe("Node: the master's log length", () => {
  it('is known once a master has reported it, however far this node lags', () => {
    const secondary = new Secondary().hears('1A', { committed: 4 });
    const { node } = secondary;
    assert.equal(node.toldLength, null, 'the heartbeat may come from a stale master');
    secondary.takes('1A', 1, 'a', { bootId: 's/1', epochs: '1A@1', committed: 4 });
    assert.equal(node.toldLength, 4);
    assert.equal(secondary.hears('1A', { committed: 6 }).node.toldLength, 6);
    assert.equal(secondary.hears('2B').node.toldLength, null);
    secondary.takes('2B', 2, 'b', { bootId: 's/1', epochs: '1A@1 2B@9' });
    assert.equal(node.toldLength, 8, 'the new master took over 8 entries');
    assert.equal(new Secondary().takes('1', 1, 'a').node.toldLength, 0, 'a frame without a writer');
  });

  it('is known to the master, but not after it steps down', () => {
    const stage = new NodeStage({ texts: ['x', 'y'] }).tick(0).tick(3000).is('candidate');
    assert.equal(stage.node.toldLength, null);
    const master = new NodeStage({ texts: ['x', 'y'] }).elected();
    master.tick(3000).ack('a', 2);
    assert.equal(master.node.toldLength, 2);
    master.master.stepDown('it was replaced');
    assert.equal(master.node.toldLength, null);
    master.hears(9);
    assert.equal(master.receives(9, { committed: 3 }), 'ack');
    assert.equal(master.node.toldLength, 3);
  });

  it('is unknown to a fixed master that has not recovered', () => {
    const stage = new NodeStage({ config: { election: null } });
    assert.equal(stage.is('master').node.toldLength, null);
  });
});

describe('Node: reads of the newest entries without a master', () => {
  const REFUSED = 'fetch failed: ECONNREFUSED';

  it('are allowed with a complete log, or one that has caught up', () => {
    assert.equal(new NodeStage({ texts: ['x'] }).node.mayReadWithoutMaster, true);
    const secondary = new Secondary().hears('1A', { committed: 4 });
    assert.equal(secondary.node.mayReadWithoutMaster, false);
    assert.equal(secondary.node.announcedLength, 4);
    secondary.takes('1A', 1, 'a', { bootId: 's/1', epochs: '1A@1', committed: 4 });
    assert.equal(secondary.hears('1A', { committed: 6 }).node.announcedLength, 6);
  });

  it('measure the silence from the start, the last heartbeat or the step-down', () => {
    assert.equal(new NodeStage().node.masterSilenceMs(700), 0);
    const stage = new NodeStage().tick(100);
    assert.equal(stage.node.masterSilenceMs(700), 600);
    assert.equal(stage.tick(800).hears(2).node.masterSilenceMs(900), 100);
    const master = new NodeStage().elected().tick(9000).is('secondary');
    assert.equal(master.node.masterSilenceMs(9050), 50);
  });

  for (const [a, c, isAllowed] of [
    [REFUSED, REFUSED, true],
    ['fetch failed: EHOSTUNREACH', REFUSED, false],
    ['request timed out', 'request timed out', false],
  ] as const) {
    it(`are ${isAllowed ? 'allowed' : 'rejected'} after a step-down with '${a}' and '${c}'`, () => {
      const stage = new NodeStage({ texts: ['x'] }).elected().tick(3000);
      assert.equal(stage.node.mayReadWithoutMaster, false);
      stage.miss('a', true, a).miss('c', true, c).tick(9000).is('secondary');
      assert.equal(stage.node.mayReadWithoutMaster, isAllowed);
    });
  }

  it("are rejected by a deposed master until it has its successor's log", () => {
    const stage = new NodeStage({ texts: ['x'] }).elected().hears(9).is('secondary');
    assert.equal(stage.node.mayReadWithoutMaster, false);
    assert.equal(stage.receives(9), 'ack');
    assert.equal(stage.node.mayReadWithoutMaster, true);
  });
});

describe('Node: a member is ready', () => {
  it('after being the master, as long as it keeps its log', () => {
    const stage = new NodeStage({ texts: ['x'] }).elected().hears(9);
    assert.equal(stage.is('secondary').node.lack, null);
  });

  it('with a new disk only once the member list names that disk, because it cannot vote before', () => {
    const stage = new NodeStage({ isComplete: false }).tick(0).hears(2, { bootId: 'b/1' });
    assert.equal(stage.receives(2, { bootId: 'b/1' }), 'ack');
    const lack = 'the new disk of this node is not in the member list yet';
    assert.equal(stage.node.lack, lack);
    const { memberList } = stage.node;
    const list = {
      ...(memberList ?? assert.fail('a member always has a member list')),
      logId: 'L',
      epoch: 2,
    };
    const seats = (disk: string) =>
      list.members.map((one) => (one.id === 'b' ? { ...one, disk } : one));
    stage.hears(2, { list: { ...list, version: 1, members: seats('b/1') } });
    assert.equal(stage.node.lack, null);
    const others = list.members.filter(({ id }) => id !== 'b');
    stage.hears(2, { list: { ...list, version: 2, members: others } });
    assert.equal(stage.is('reader').node.lack, null, 'a read replica needs no voter slot');
  });
});
