import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NodeStage } from './node-stage.ts';
import { Stage } from './stage.ts';

const NEVER = Number.POSITIVE_INFINITY;

/** An elected master with an empty log and open streams to a and c. */
function elected(): NodeStage {
  const stage = new NodeStage().elected();
  stage.tick(3000);
  return stage.skip();
}

describe('Master: a linearizable read', () => {
  /** Starts a read that times out at `deadline`. */
  function read(stage: NodeStage, deadline = NEVER) {
    const ends: string[] = [];
    const wait = stage.master.confirmRead(deadline, stage.now, (end) => ends.push(end));
    return { ends, wait };
  }

  it('is confirmed when a majority responds to a heartbeat sent after the read arrived', () => {
    const stage = elected();
    const { ends } = read(stage);
    stage.answers('a', 0);
    assert.deepEqual(ends, [], 'this heartbeat was sent before the read');
    stage.tick(3000).did('heartbeat a').answers('a', 0);
    assert.deepEqual(ends, ['confirmed']);
  });

  it('waits until all entries present on arrival are committed', () => {
    const stage = elected().answers('a', 0);
    const before = read(stage);
    stage.append('x', 1);
    const after = read(stage);
    stage.tick(3000).answers('a', 0);
    assert.deepEqual([before.ends, after.ends], [['confirmed'], []]);
    stage.ack('a', 1);
    assert.deepEqual(after.ends, ['confirmed']);
  });

  it('ends on its deadline, on shutdown or on cancellation', () => {
    const stage = elected();
    const [late, gone] = [read(stage, 3100), read(stage)];
    const refused = read(stage);
    assert.deepEqual(refused.wait, { kind: 'rejected', problem: 'overloaded', limit: 2 });
    assert.ok(!('kind' in gone.wait));
    stage.master.cancelRead(gone.wait);
    assert.ok(stage.node.nextWakeAt() <= 3100);
    stage.tick(3100);
    assert.deepEqual([late.ends, gone.ends], [['time-is-up'], []]);
    const last = read(stage);
    stage.node.stop(3100, 10);
    stage.tick(3110);
    assert.deepEqual(last.ends, ['stopping']);
  });

  it('is rejected by a candidate, and confirmed immediately in a single-node cluster', () => {
    const candidate = new NodeStage().tick(0).tick(3000);
    const { wait } = read(candidate);
    assert.ok('kind' in wait && wait.problem === 'recovering');
    const alone = new Stage({ names: [] }).allUp();
    const ends: string[] = [];
    alone.master.confirmRead(NEVER, 0, (end) => ends.push(end));
    assert.deepEqual(ends, ['confirmed']);
  });
});

describe('Master: responses that a newer master could invalidate', () => {
  it('wait for a majority on duplicate and conditional appends', () => {
    const stage = elected();
    assert.deepEqual(stage.append('x', 1, { key: 'k' }), ['acked']);
    const repeat = stage.append('x', 1, { key: 'k' });
    const expecting = stage.append('y', 1, { expectedLength: 1 });
    assert.deepEqual([repeat, expecting], [[], []]);
    stage.tick(3000).ack('a', 1);
    assert.deepEqual([repeat, expecting], [['acked'], []]);
    stage.ack('a', 2);
    assert.deepEqual(expecting, ['acked']);
    assert.deepEqual(stage.append('z', 1, { expectedLength: 1 }), ['length-differs']);
  });

  it('trigger a leadership check, which succeeds without a commit', () => {
    const stage = elected();
    stage.append('x');
    const ends: string[] = [];
    const ask = (deadline = NEVER) =>
      stage.master.confirmMaster(deadline, stage.now, (end) => ends.push(end));
    ask();
    stage.answers('a', 0).tick(3000).answers('a', 0);
    assert.deepEqual(ends, ['confirmed']);
    ask(3100);
    assert.ok(stage.node.nextWakeAt() <= 3100);
    stage.tick(3100);
    ask();
    stage.answers('a', 0, { epoch: 9 });
    assert.deepEqual(ends, ['confirmed', 'time-is-up', 'fenced']);
  });
});

describe('Master: a member whose disk was lost', () => {
  const LOST = { isComplete: false, bootId: 'c/2' };
  /** The disk in each voter slot, such as `a b -`; `-` is a vacant slot. */
  const seats = ({ node }: NodeStage) =>
    node.memberList?.members.map(({ disk }) => disk?.replace('first:', '') ?? '-').join(' ');

  it('does not count toward w until the member list names its new disk', () => {
    const stage = elected().answers('a', 0).tick(3000);
    const ends = stage.append('x');
    stage.answers('c', 0, LOST).tick(3000).ack('c', 1, { bootId: 'c/2' }).answers('c', 1, LOST);
    assert.deepEqual([ends, stage.requests.get('c')?.completeFrom], [[], null]);
    assert.deepEqual(stage.master.holders(1), { acked: ['b'], pending: ['a', 'c'] });
    assert.equal(seats(stage), 'a b c', 'a majority must respond first');
    stage.answers('a', 0).tick(3000).answers('a', 0).tick(3000);
    assert.equal(seats(stage), 'a b -', 'the slot is vacated first');
    stage.answers('a', 0).tick(4000).answers('a', 0);
    assert.equal(seats(stage), 'a b -', 'the new disk must respond first');
    stage.answers('c', 1, LOST).tick(4000).answers('c', 1, LOST);
    assert.equal(
      seats(stage),
      'a b disk c/2',
      'a majority has stored the list with the vacant slot',
    );
    assert.deepEqual(ends, ['acked']);
    assert.deepEqual(stage.master.holders(1), { acked: ['b', 'c'], pending: ['a'] });
  });

  it('gets no voter slot until it has all committed entries', () => {
    const stage = elected();
    stage.append('x');
    stage.tick(3000).ack('a', 1).answers('a', 1).answers('c', 0, LOST);
    assert.equal(seats(stage), 'a b c');
    stage.tick(3000).answers('c', 0, LOST);
    assert.equal(seats(stage), 'a b c');
    stage.ack('c', 1, { bootId: 'c/2' }).tick(3000).answers('a', 1).tick(3000).answers('a', 1);
    assert.equal(seats(stage), 'a b -');
  });

  it('makes the master step down if it reports a newer member list', () => {
    const stage = elected();
    const list = stage.node.memberList ?? assert.fail('a member always has a member list');
    stage.answers('a', 0, { list: { ...list, version: 1 } });
    assert.equal(stage.node.role, 'secondary');
    assert.equal(stage.node.memberList?.version, 1);
    assert.ok(stage.said().includes('stepped-down'));
  });
});

describe('Master: a heartbeat response', () => {
  it('is treated as an error if it comes from another node or has a different member list', () => {
    const unlisted = { members: 'another list', list: undefined } as never;
    for (const other of [{ nodeId: 'z' }, unlisted]) {
      const stage = elected().answers('a', 0, other);
      const health = stage.master.secondaries(3000)[0];
      assert.match(`${health?.lastError}`, /a node named z responds|members-mismatch/);
    }
  });
});
