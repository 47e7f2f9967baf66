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

  it('is confirmed by a majority that answers a question asked after it came', () => {
    const stage = elected();
    const { ends } = read(stage);
    stage.answers('a', 0);
    assert.deepEqual(ends, [], 'this question was asked before');
    stage.tick(3000).did('ask a').answers('a', 0);
    assert.deepEqual(ends, ['confirmed']);
  });

  it('waits until all is committed that the log had when it came', () => {
    const stage = elected().answers('a', 0);
    const before = read(stage);
    stage.append('x', 1);
    const after = read(stage);
    stage.tick(3000).answers('a', 0);
    assert.deepEqual([before.ends, after.ends], [['confirmed'], []]);
    stage.ack('a', 1);
    assert.deepEqual(after.ends, ['confirmed']);
  });

  it('ends when its time is up, the master stops, or the reader goes away', () => {
    const stage = elected();
    const [late, gone] = [read(stage, 3100), read(stage)];
    const refused = read(stage);
    assert.deepEqual(refused.wait, { kind: 'refused', problem: 'overloaded', limit: 2 });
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

  it('is refused by a candidate, and needs nobody else in a cluster of one', () => {
    const candidate = new NodeStage().tick(0).tick(3000);
    const { wait } = read(candidate);
    assert.ok('kind' in wait && wait.problem === 'recovering');
    const alone = new Stage({ names: [] }).allUp();
    const ends: string[] = [];
    alone.master.confirmRead(NEVER, 0, (end) => ends.push(end));
    assert.deepEqual(ends, ['confirmed']);
  });
});

describe('Master: what may be wrong where a newer master is at work', () => {
  it('is answered once a majority has it: a repeat, and what expects a length', () => {
    const stage = elected();
    assert.deepEqual(stage.append('x', 1, { key: 'k' }), ['holds']);
    const repeat = stage.append('x', 1, { key: 'k' });
    const expecting = stage.append('y', 1, { expectedLength: 1 });
    assert.deepEqual([repeat, expecting], [[], []]);
    stage.tick(3000).ack('a', 1);
    assert.deepEqual([repeat, expecting], [['holds'], []]);
    stage.ack('a', 2);
    assert.deepEqual(expecting, ['holds']);
    assert.deepEqual(stage.append('z', 1, { expectedLength: 1 }), ['length-differs']);
  });

  it('is asked for, though nothing is committed meanwhile', () => {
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

  it('counts for nothing until a list names its new disk', () => {
    const stage = elected().answers('a', 0).tick(3000);
    const ends = stage.append('x');
    stage.answers('c', 0, LOST).tick(3000).ack('c', 1, { bootId: 'c/2' }).answers('c', 1, LOST);
    assert.deepEqual([ends, stage.requests.get('c')?.completeFrom], [[], null]);
    assert.deepEqual(stage.master.holders(1), { acked: ['b'], pending: ['a', 'c'] });
    assert.equal(seats(stage), 'a b c', 'a majority must answer');
    stage.answers('a', 0).tick(3000).answers('a', 0).tick(3000);
    assert.equal(seats(stage), 'a b -', 'first the seat is vacant');
    stage.answers('a', 0).tick(4000).answers('a', 0);
    assert.equal(seats(stage), 'a b -', 'the disk that gets it must answer');
    stage.answers('c', 1, LOST).tick(4000).answers('c', 1, LOST);
    assert.equal(seats(stage), 'a b disk c/2', 'a majority has that list');
    assert.deepEqual(ends, ['holds']);
    assert.deepEqual(stage.master.holders(1), { acked: ['b', 'c'], pending: ['a'] });
  });

  it('gets no seat before it has all that is committed', () => {
    const stage = elected();
    stage.append('x');
    stage.tick(3000).ack('a', 1).answers('a', 1).answers('c', 0, LOST);
    assert.equal(seats(stage), 'a b c');
    stage.tick(3000).answers('c', 0, LOST);
    assert.equal(seats(stage), 'a b c');
    stage.ack('c', 1, { bootId: 'c/2' }).tick(3000).answers('a', 1).tick(3000).answers('a', 1);
    assert.equal(seats(stage), 'a b -');
  });

  it('makes a master of an older list step down when its list is met', () => {
    const stage = elected();
    const list = stage.node.memberList ?? assert.fail('a member has one');
    stage.answers('a', 0, { list: { ...list, version: 1 } });
    assert.equal(stage.node.role, 'secondary');
    assert.equal(stage.node.memberList?.version, 1);
    assert.ok(stage.said().includes('stepped-down'));
  });
});

describe('Master: the answer of a member', () => {
  it('counts for nothing if another node answers, or one with another list', () => {
    const unlisted = { members: 'another list', list: undefined } as never;
    for (const other of [{ nodeId: 'z' }, unlisted]) {
      const stage = elected().answers('a', 0, other);
      const health = stage.master.secondaries(3000)[0];
      assert.match(`${health?.lastError}`, /a node named z answers|members-mismatch/);
    }
  });
});
