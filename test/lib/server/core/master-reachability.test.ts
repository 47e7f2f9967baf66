/**
 * Whether members can connect to their master: what a member reports, and how the master reacts.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NodeHarness } from '../../../../harness/server/core/node-harness.ts';
import type { HeartbeatResponse } from '../../../../src/lib/server/core/rpc.ts';

const A = { id: 'a', bootId: 'a/1', url: 'http://a' };

/** A member that follows master a, listed at `http://a`. */
function withMaster(): NodeHarness {
  return new NodeHarness({ texts: ['x'] }).tick(0).heartbeat(2);
}

/** The reachability fields of the member's response to the next heartbeat from a. */
function reported(
  harness: NodeHarness,
  bootId = 'a/1',
): Pick<HeartbeatResponse, 'calledAt' | 'cannotCall'> {
  const list = harness.node.memberList;
  assert.ok(list !== null);
  const members = list.members.map((member) =>
    member.id === 'a' ? { ...member, url: 'http://a' } : member,
  );
  const prepare = { logId: 'L', epoch: 2, writer: 'a2' };
  const response = harness.request({ id: 'a', bootId }, prepare, { list: { ...list, members } });
  assert.ok(!('kind' in response));
  const { calledAt, cannotCall } = response;
  return { ...(calledAt && { calledAt }), ...(cannotCall && { cannotCall }) };
}

describe('Node: a member that connects to its master', () => {
  it('reports nothing while the master is reachable at its listed address', () => {
    const harness = withMaster();
    assert.deepEqual(reported(harness), {});
    harness.node.recordMasterCall({ ...A, problem: null });
    assert.deepEqual([reported(harness), harness.node.noMasterReason(0)], [{}, null]);
  });

  it('uses and reports the address at which it reached the master', () => {
    const harness = withMaster();
    harness.node.recordMasterCall({ ...A, url: 'http://moved', problem: null });
    assert.equal(harness.node.masterAt(0)?.url, 'http://moved');
    assert.deepEqual(reported(harness), { calledAt: 'http://moved' });
    assert.deepEqual(reported(harness, 'a/2'), {}, 'another incarnation may have another address');
  });

  it('reports a connection failure to the master and to clients, and logs it once', () => {
    const harness = withMaster();
    harness.takeEvents();
    for (const _ of [1, 2]) harness.node.recordMasterCall({ ...A, problem: 'refused' });
    assert.deepEqual(harness.takeEvents(), ['master-not-reachable']);
    assert.deepEqual(reported(harness), { cannotCall: 'http://a: refused' });
    const reason = 'this node cannot reach a at http://a: refused';
    assert.equal(harness.node.noMasterReason(0), reason);
    harness.at(3000).follows(null);
    assert.notEqual(harness.node.noMasterReason(3000), reason);
  });

  it('campaigns immediately when the stream of an unreachable master ends', () => {
    const harness = withMaster();
    harness.node.recordMasterCall({ ...A, problem: 'refused' });
    harness.node.streamEnded(10);
    harness.tick(10).did('poll a', 'poll c').is('candidate');
  });
});

/** The elected master b, after a and c have reported these reachability fields. */
function master(a: Partial<HeartbeatResponse>, c: Partial<HeartbeatResponse>): NodeHarness {
  const harness = new NodeHarness({ texts: ['x'] }).elected().reply('c', 1);
  return beat(beat(harness, {}, {}), a, c);
}

function beat(
  harness: NodeHarness,
  a: Partial<HeartbeatResponse>,
  c: Partial<HeartbeatResponse>,
): NodeHarness {
  harness.tick(harness.now + 1000);
  return harness.reply('a', 1, a).reply('c', 1, c);
}

describe('Node: a master that members connect to', () => {
  const unreachable = { cannotCall: 'http://b: refused' };

  it('updates its listed address only if all responding members reach it there', () => {
    const listed = (a: Partial<HeartbeatResponse>, c: Partial<HeartbeatResponse>) => {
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
    const harness = master(unreachable, {}).is('master').tick(7000).is('master');
    assert.equal(harness.master.unreachableReason, 'a cannot reach b at http://b: refused');
  });

  it('steps down if too few members can reach it, but not again right after re-election', () => {
    const harness = master(unreachable, unreachable);
    harness.tick(harness.now).is('secondary');
    const reason =
      /^too few members can reach this master: a cannot reach b at .*; c cannot reach b at/;
    assert.match(`${harness.node.stats.lastFailure}`, reason);
    harness.tick(harness.now + 9000).is('candidate');
    harness.reply('a', 1).reply('a', 1).is('master').reply('c', 1);
    for (let round = 0; round < 5; round += 1) beat(harness, unreachable, unreachable).is('master');
  });

  it('sends no last heartbeat when it steps down, which would delay the election', () => {
    const harness = master(unreachable, unreachable).skip();
    harness
      .tick(harness.now + 1000)
      .is('secondary')
      .did('abort a');
  });

  it('campaigns only after two timeouts, so that a reachable member wins', () => {
    const harness = master(unreachable, unreachable);
    const { now } = harness;
    harness.tick(now).is('secondary');
    harness.tick(now + 5999).is('secondary');
    harness.tick(now + 6000).is('candidate');
  });
});
