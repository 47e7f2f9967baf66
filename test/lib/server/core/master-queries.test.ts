/** What the routes and the driver ask a master about its clients and peers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MasterHarness, NEVER } from '../../../../harness/server/core/master-harness.ts';
import { packMessages } from '../../../../src/lib/server/core/log/messages.ts';

describe('Master', () => {
  it('frees the waiter of a client that disconnects, and keeps its message', () => {
    const harness = new MasterHarness({ waitingMax: 1 }).allUp().append('a', { w: 2 });
    assert(harness.master.isAtWaiterLimit);
    harness.leave('client').skip();
    assert(!harness.master.isAtWaiterLimit);
    harness.ack('s1', 1).did().ackedBy(1, 'master', 's1');
  });

  it('never gives an entry an earlier time than the previous entry has', () => {
    const { master } = new MasterHarness().allUp();
    for (const time of [2000, 1000]) {
      const request = { messages: packMessages(['a']), w: 1, key: null, deadline: NEVER };
      master.append(request, 0, () => {}, time);
    }
    assert.deepEqual([master.log.timeAt(1), master.log.timeAt(2)], [2000, 2000]);
  });

  it('returns the address of a peer by its number', () => {
    assert.equal(new MasterHarness().master.addressOf(1)?.url, 'http://s2:1');
  });

  it('reports no one-way partition while all secondaries can reach it', () => {
    assert.equal(new MasterHarness().allUp().master.unreachableReason, null);
  });
});
