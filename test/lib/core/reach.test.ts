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

describe('Node: a member that calls its master', () => {
  it('says nothing of it while the master is where its list names it', () => {
    const stage = heard();
    assert.deepEqual(told(stage), {});
    stage.node.called({ ...A, problem: null });
    assert.deepEqual([told(stage), stage.node.noMasterReason(0)], [{}, null]);
  });

  it('looks for it where it was reached, and says where that is', () => {
    const stage = heard();
    stage.node.called({ ...A, url: 'http://moved', problem: null });
    assert.equal(stage.node.masterAt(0)?.url, 'http://moved');
    assert.deepEqual(told(stage), { calledAt: 'http://moved' });
    assert.deepEqual(told(stage, 'a/2'), {}, 'another run may be elsewhere');
  });

  it('says why it cannot call it, to the master, to people, and once in its log', () => {
    const stage = heard();
    stage.said();
    for (const _ of [1, 2]) stage.node.called({ ...A, problem: 'refused' });
    assert.deepEqual(stage.said(), ['master-not-reachable']);
    assert.deepEqual(told(stage), { cannotCall: 'http://a: refused' });
    const reason = 'this node cannot call a at http://a: refused';
    assert.equal(stage.node.noMasterReason(0), reason);
    stage.at(3000).follows(null);
    assert.notEqual(stage.node.noMasterReason(3000), reason);
  });

  it('stands soon when the stream ends of a master that it cannot call', () => {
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

describe('Node: a master that members call', () => {
  const refused = { cannotCall: 'http://b: refused' };

  it('is at the address in its list if all that answer reach it there', () => {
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

  it('stays if one of two others can call it, and says which one cannot', () => {
    const stage = master(refused, {}).is('master').tick(7000).is('master');
    assert.equal(stage.master.uncalledReason, 'a cannot call b at http://b: refused');
  });

  it('leaves its office if too few can, but not again at once', () => {
    const stage = master(refused, refused);
    stage.tick(stage.now).is('secondary');
    const reason = /^too few members can call it: a cannot call b at .*; c cannot call b at/;
    assert.match(`${stage.node.tally.lastFailure}`, reason);
    stage.tick(stage.now + 9000).is('candidate');
    stage.answers('a', 1).answers('a', 1).is('master').answers('c', 1);
    for (let round = 0; round < 5; round += 1) beat(stage, refused, refused).is('master');
  });
});
