/**
 * Whether members can connect to their master: what a member reports, and how the master reacts.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Heartbeat } from '../../../src/lib/core/protocol.ts';
import { NodeStage } from './node-stage.ts';

const A = { id: 'a', bootId: 'a/1', url: 'http://a' };

/** A member that follows master a, listed at `http://a`. */
function heard(): NodeStage {
  return new NodeStage({ texts: ['x'] }).tick(0).hears(2);
}

/** The reachability fields of the member's response to the next heartbeat from a. */
function told(stage: NodeStage, bootId = 'a/1'): Pick<Heartbeat, 'calledAt' | 'cannotCall'> {
  const list = stage.node.memberList;
  assert.ok(list !== null);
  const members = list.members.map((one) => (one.id === 'a' ? { ...one, url: 'http://a' } : one));
  const prepare = { logId: 'L', epoch: 2, writer: 'a2' };
  const answer = stage.asked({ id: 'a', bootId }, prepare, { list: { ...list, members } });
  assert.ok(!('kind' in answer));
  const { calledAt, cannotCall } = answer;
  return { ...(calledAt && { calledAt }), ...(cannotCall && { cannotCall }) };
}

describe('Node: a member that connects to its master', () => {
  it('reports nothing while the master is reachable at its listed address', () => {
    const stage = heard();
    assert.deepEqual(told(stage), {});
    stage.node.called({ ...A, problem: null });
    assert.deepEqual([told(stage), stage.node.noMasterReason(0)], [{}, null]);
  });

  it('uses and reports the address at which it reached the master', () => {
    const stage = heard();
    stage.node.called({ ...A, url: 'http://moved', problem: null });
    assert.equal(stage.node.masterAt(0)?.url, 'http://moved');
    assert.deepEqual(told(stage), { calledAt: 'http://moved' });
    assert.deepEqual(told(stage, 'a/2'), {}, 'another incarnation may have another address');
  });

  it('reports a connection failure to the master and to clients, and logs it once', () => {
    const stage = heard();
    stage.said();
    for (const _ of [1, 2]) stage.node.called({ ...A, problem: 'refused' });
    assert.deepEqual(stage.said(), ['master-not-reachable']);
    assert.deepEqual(told(stage), { cannotCall: 'http://a: refused' });
    const reason = 'this node cannot reach a at http://a: refused';
    assert.equal(stage.node.noMasterReason(0), reason);
    stage.at(3000).follows(null);
    assert.notEqual(stage.node.noMasterReason(3000), reason);
  });

  it('campaigns immediately when the stream of an unreachable master ends', () => {
    const stage = heard();
    stage.node.called({ ...A, problem: 'refused' });
    stage.node.streamEnded(10);
    stage.tick(10).did('poll a', 'poll c').is('candidate');
  });
});

/** The elected master b, after a and c have reported these reachability fields. */
function master(a: Partial<Heartbeat>, c: Partial<Heartbeat>): NodeStage {
  const stage = new NodeStage({ texts: ['x'] }).elected().answers('c', 1);
  return beat(beat(stage, {}, {}), a, c);
}

function beat(stage: NodeStage, a: Partial<Heartbeat>, c: Partial<Heartbeat>): NodeStage {
  stage.tick(stage.now + 1000);
  return stage.answers('a', 1, a).answers('c', 1, c);
}

describe('Node: a master that members connect to', () => {
  const refused = { cannotCall: 'http://b: refused' };

  it('updates its listed address only if all responding members reach it there', () => {
    const listed = (a: Partial<Heartbeat>, c: Partial<Heartbeat>) => {
      // The list changes only after a fresh round of responses.
      const { node } = beat(master(a, c), a, c);
      return node.memberList?.members.find(({ id }) => id === 'b')?.url;
    };
    const calledAt = 'http://new';
    assert.equal(listed({ calledAt }, { calledAt }), calledAt);
    assert.equal(listed({ calledAt }, {}), 'http://b');
    assert.equal(listed({ calledAt }, { calledAt: 'http://other' }), 'http://b');
  });

  it('stays the master if one of two members can reach it, and reports the other', () => {
    const stage = master(refused, {}).is('master').tick(7000).is('master');
    assert.equal(stage.master.uncalledReason, 'a cannot reach b at http://b: refused');
  });

  it('steps down if too few members can reach it, but not again right after re-election', () => {
    const stage = master(refused, refused);
    stage.tick(stage.now).is('secondary');
    const reason =
      /^too few members can reach this master: a cannot reach b at .*; c cannot reach b at/;
    assert.match(`${stage.node.tally.lastFailure}`, reason);
    stage.tick(stage.now + 9000).is('candidate');
    stage.answers('a', 1).answers('a', 1).is('master').answers('c', 1);
    for (let round = 0; round < 5; round += 1) beat(stage, refused, refused).is('master');
  });
});
