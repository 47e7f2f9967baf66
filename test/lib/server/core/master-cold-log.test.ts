/** A master whose older entries are in sealed segments: prefetches, and damaged blocks. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SealingDisk } from '../../../../harness/server/core/log/sealing-disk.ts';
import { MasterHarness, NEVER, ROUND_MS } from '../../../../harness/server/core/master-harness.ts';

/**
 * A master with the cold blocks 1..2 and 3..5, which is one keyed append, and entry 6 in memory. Its
 * secondary has acknowledged 1..2, and the rest is not sent yet.
 */
function coldMaster() {
  const disk = new SealingDisk(5, 2);
  const harness = new MasterHarness({ names: ['s1'], journal: disk }).allUp();
  harness.append(['a', 'b'], { key: 'first' });
  harness.append(['c', 'd', 'e'], { key: 'second' }).append('f');
  harness.did('open s1#1', 'send s1 1..2');
  disk.sync();
  harness.master.synced();
  harness.skip().ack('s1', 2);
  const load = (count: number) => {
    disk.cold.completePrefetch(count);
    harness.master.flush(harness.now);
    return harness;
  };
  return { harness, cold: disk.cold, load };
}

describe('a stream of cold entries', () => {
  it('waits for one prefetch without a timer, then continues with the entries in memory', () => {
    const { harness, cold, load } = coldMaster();
    harness.tick(1).append('g').did();
    assert.deepEqual(
      cold.prefetches.map(({ from }) => from),
      [3],
    );
    assert.ok(harness.master.nextWakeAt() > 1000);
    load(3).did('send s1 3..5', 'send s1 6..7');
  });

  it('does not split a keyed append where a prefetch ends', () => {
    coldMaster().load(1).did('send s1 3..5', 'send s1 6..6');
  });

  it('stops at a damaged block without a timer, reports it, and resumes after the repair', () => {
    const { harness, cold, load } = coldMaster();
    cold.corrupt(3);
    load(1).did();
    harness.expectPeer('s1', { lastError: 'seq 3 to 5 are damaged on disk, and not repaired yet' });
    assert.ok(harness.tick(1).did().master.nextWakeAt() > 1000);
    cold.repair();
    harness.tick(2).did('send s1 3..5', 'send s1 6..6').expectPeer('s1', { lastError: null });
  });

  it('resumes after a trim past the damaged block', () => {
    const disk = new SealingDisk(2, 2);
    const harness = new MasterHarness({ journal: disk }).allUp();
    harness.append('a').ack('s1', 1).append('b').append('c').ack('s1', 2).ack('s1', 3);
    disk.sync();
    harness.master.synced();
    disk.cold.corrupt(2);
    harness.ack('s2', 1).skip();
    disk.cold.completePrefetch(1);
    assert.match(String(harness.tick(1).health('s2').lastError), /^seq 1 to 2 are damaged/);
    harness.master.requestTrim(3, NEVER, harness.now, () => {});
    for (const round of [1, 2, 3, 4]) harness.round(round * ROUND_MS, { s1: 3, s2: 1 });
    disk.sync();
    harness.master.synced();
    const last = harness
      .tick(4 * ROUND_MS)
      .drain()
      .at(-1);
    assert.equal(last, 'send s2 3..3');
    harness.expectPeer('s2', { lastError: null });
  });
});

describe('a keyed append', () => {
  it('is deduplicated by a cold key', () => {
    const { harness } = coldMaster();
    harness.expectAppend('seq 3..5 acked, a duplicate', ['c', 'd', 'e'], { key: 'second' });
  });

  it('is rejected, and appends nothing, while its key may be in a damaged block', () => {
    const { harness, cold } = coldMaster();
    cold.corrupt(1);
    const rejected = 'rejected {"problem":"log-damaged","from":1,"to":2}';
    harness.expectAppend(rejected, ['a', 'b'], { key: 'first' });
    // This key is new, but has the fingerprint of `first`.
    harness.expectAppend(rejected, 'x', { key: 'last' });
    harness.expectAppend('seq 7 waits', 'y', { key: 'other' }).expectAppend('seq 8 waits', 'z');
    cold.repair();
    harness.expectAppend('seq 1..2 acked, a duplicate', ['a', 'b'], { key: 'first' });
    harness.expectAppend('seq 9 waits', 'x', { key: 'last' });
  });
});
