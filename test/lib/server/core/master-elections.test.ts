import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MasterHarness } from '../../../../harness/server/core/master-harness.ts';
import { NodeHarness } from '../../../../harness/server/core/node-harness.ts';
import { HEARTBEAT_FALLBACK_MS } from '../../../../src/lib/server/core/concerns/leadership-checks.ts';

const NEVER = Number.POSITIVE_INFINITY;
/** When a check that began at the election falls back to heartbeats. */
const FALLBACK_AT = 3000 + HEARTBEAT_FALLBACK_MS;

/** An elected master with an empty log and open streams to a and c. */
function elected(): NodeHarness {
  const harness = new NodeHarness().elected();
  harness.tick(3000);
  return harness.skip();
}

describe('Master: a linearizable read', () => {
  /** Starts a read that times out at `deadline`. */
  function read(harness: NodeHarness, deadline = NEVER) {
    const ends: string[] = [];
    const wait = harness.master.confirmRead(deadline, harness.now, (end) => ends.push(end));
    return { ends, wait };
  }

  it('is confirmed when a majority responds to a heartbeat sent after the read arrived', () => {
    const harness = elected();
    const { ends } = read(harness);
    harness.reply('a', 0);
    assert.deepEqual(ends, [], 'this heartbeat was sent before the read');
    harness.tick(FALLBACK_AT).did('heartbeat a').reply('a', 0);
    assert.deepEqual(ends, ['confirmed']);
  });

  it('waits until all entries present on arrival are committed', () => {
    const harness = elected().reply('a', 0);
    const before = read(harness);
    harness.append('x', 1);
    const after = read(harness);
    harness.tick(FALLBACK_AT).reply('a', 0);
    assert.deepEqual([before.ends, after.ends], [['confirmed'], []]);
    harness.ack('a', 1);
    assert.deepEqual(after.ends, ['confirmed']);
  });

  it('ends on its deadline, on shutdown or on cancellation', () => {
    const harness = elected();
    const late = read(harness, 3100);
    const cancelled = read(harness);
    const rejected = read(harness);
    assert.deepEqual(rejected.wait, { kind: 'rejected', problem: 'overloaded', limit: 2 });
    assert.ok(!('kind' in cancelled.wait));
    harness.master.cancelRead(cancelled.wait);
    assert.ok(harness.node.nextWakeAt() <= 3100);
    harness.tick(3100);
    assert.deepEqual([late.ends, cancelled.ends], [['timeout'], []]);
    const last = read(harness);
    harness.node.stop(3100, 10);
    harness.tick(3110);
    assert.deepEqual(last.ends, ['stopping']);
  });

  it('is rejected by a candidate, and confirmed immediately in a single-node cluster', () => {
    const candidate = new NodeHarness().tick(0).tick(3000);
    const { wait } = read(candidate);
    assert.ok('kind' in wait && wait.problem === 'recovering');
    const alone = new MasterHarness({ names: [] }).allUp();
    const ends: string[] = [];
    alone.master.confirmRead(NEVER, 0, (end) => ends.push(end));
    assert.deepEqual(ends, ['confirmed']);
  });
});

describe('Master: responses that a newer master could invalidate', () => {
  it('wait for a majority on duplicate and conditional appends', () => {
    const harness = elected();
    assert.deepEqual(harness.append('x', 1, { key: 'k' }), ['acked']);
    const repeat = harness.append('x', 1, { key: 'k' });
    const expecting = harness.append('y', 1, { expectedLength: 1 });
    assert.deepEqual([repeat, expecting], [[], []]);
    harness.tick(3000).ack('a', 1);
    assert.deepEqual([repeat, expecting], [['acked'], []]);
    harness.ack('a', 2);
    assert.deepEqual(expecting, ['acked']);
    assert.deepEqual(harness.append('z', 1, { expectedLength: 1 }), ['length-differs']);
  });

  it('trigger a leadership check, which succeeds without a commit', () => {
    const harness = elected();
    harness.append('x');
    const ends: string[] = [];
    const check = (deadline = NEVER) =>
      harness.master.confirmLeadership(deadline, harness.now, (end) => ends.push(end));
    check();
    harness.reply('a', 0).tick(FALLBACK_AT).reply('a', 0);
    assert.deepEqual(ends, ['confirmed']);
    check(3100);
    assert.ok(harness.node.nextWakeAt() <= 3100);
    harness.tick(3100);
    check();
    harness.reply('a', 0, { epoch: 9 });
    assert.deepEqual(ends, ['confirmed', 'timeout', 'fenced']);
  });
});

describe('Master: a member whose disk was lost', () => {
  const LOST = { isComplete: false, bootId: 'c/2' };
  /** The disk in each voter slot, such as `a b -`; `-` is a vacant slot. */
  const voterSlots = ({ node }: NodeHarness) =>
    node.memberList?.members.map(({ disk }) => disk?.replace('first:', '') ?? '-').join(' ');

  it('does not count toward w until the member list names its new disk', () => {
    const harness = elected().reply('a', 0).tick(3000);
    const ends = harness.append('x');
    harness.reply('c', 0, LOST).tick(3000).ack('c', 1, { bootId: 'c/2' }).reply('c', 1, LOST);
    assert.deepEqual([ends, harness.requests.get('c')?.completeFrom], [[], null]);
    assert.deepEqual(harness.master.holders(1), { acked: ['b'], pending: ['a', 'c'] });
    assert.equal(voterSlots(harness), 'a b c', 'a majority must respond first');
    harness.reply('a', 0).tick(3000).reply('a', 0).tick(3000);
    assert.equal(voterSlots(harness), 'a b -', 'the slot is vacated first');
    harness.reply('a', 0).tick(4000).reply('a', 0);
    assert.equal(voterSlots(harness), 'a b -', 'the new disk must respond first');
    harness.reply('c', 1, LOST).tick(4000).reply('c', 1, LOST);
    assert.equal(
      voterSlots(harness),
      'a b disk c/2',
      'a majority has stored the list with the vacant slot',
    );
    assert.deepEqual(ends, ['acked']);
    assert.deepEqual(harness.master.holders(1), { acked: ['b', 'c'], pending: ['a'] });
  });

  it('gets no voter slot until it has all committed entries', () => {
    const harness = elected();
    harness.append('x');
    harness.tick(3000).ack('a', 1).reply('a', 1).reply('c', 0, LOST);
    assert.equal(voterSlots(harness), 'a b c');
    harness.tick(3000).reply('c', 0, LOST);
    assert.equal(voterSlots(harness), 'a b c');
    harness.ack('c', 1, { bootId: 'c/2' }).tick(3000).reply('a', 1).tick(3000).reply('a', 1);
    assert.equal(voterSlots(harness), 'a b -');
  });

  it('makes the master step down if it reports a newer member list', () => {
    const harness = elected();
    const list = harness.node.memberList ?? assert.fail('a member always has a member list');
    harness.reply('a', 0, { list: { ...list, version: 1 } });
    assert.equal(harness.node.role, 'secondary');
    assert.equal(harness.node.memberList?.version, 1);
    assert.ok(harness.takeEvents().includes('stepped-down'));
  });
});

describe('Master: a heartbeat response', () => {
  it('is treated as an error if it comes from another node or has a different member list', () => {
    const unlisted = { members: 'another list', list: undefined } as never;
    for (const other of [{ nodeId: 'z' }, unlisted]) {
      const harness = elected().reply('a', 0, other);
      const health = harness.master.secondaries(3000)[0];
      assert.match(`${health?.lastError}`, /a node named z responds|members-mismatch/);
    }
  });
});

describe('Master: a leadership check', () => {
  it('is not confirmed by members that have lost their disks', () => {
    const harness = new NodeHarness().elected();
    const ends: string[] = [];
    harness.master.confirmLeadership(NEVER, harness.now, (end) => ends.push(end));
    for (let round = 0; round < 2; round += 1) {
      harness.tick(harness.now + HEARTBEAT_FALLBACK_MS);
      for (const id of ['a', 'c']) harness.reply(id, 0, { isComplete: false, bootId: `${id}/2` });
    }
    assert.deepEqual(ends, []);
  });
});
