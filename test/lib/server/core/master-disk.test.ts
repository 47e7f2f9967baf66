import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { restoredOf } from '../../../../harness/server/core/fixtures.ts';
import { ManualDisk } from '../../../../harness/server/core/log/manual-disk.ts';
import {
  type HarnessOptions,
  MasterHarness,
} from '../../../../harness/server/core/master-harness.ts';
import { messagesOf } from '../../../../harness/server/support.ts';

function onDisk(options: HarnessOptions = {}) {
  const disk = new ManualDisk();
  const harness = new MasterHarness({ journal: disk, ...options }).allUp();
  /** Makes `length` entries durable, or all of them by default. */
  const sync = (length?: number) => {
    disk.sync(length);
    harness.master.synced();
    return harness;
  };
  return { harness, disk, sync };
}

describe('Master: with a disk', () => {
  it('rejects appends with disk-full without using up a seq, and resumes when there is space', () => {
    const { harness, disk, sync } = onDisk();
    harness.append('a', { key: 'k' });
    sync().skip();
    disk.isFull = true;
    harness.expectAppend('rejected {"problem":"disk-full"}', 'b', { key: 'l' });
    harness.expectAppend('rejected {"problem":"disk-full"}', ['b', 'c'], { w: 3 });
    const { log, waiting, keys } = harness.did().master;
    assert.deepEqual([messagesOf(log), waiting, keys.find('l')], [['a'], 0, undefined]);
    harness.expectAppend('seq 1 acked, a duplicate', 'a', { key: 'k' });
    disk.isFull = false;
    harness.expectAppend('seq 2 waits', 'b', { key: 'l' });
    assert.equal(disk.writes.at(-1), 'append 2..2 under 1/W, keys 2,l');
  });

  const full: [what: string, options: HarnessOptions, writes: string[]][] = [
    ['without an existing log', {}, ['begin L', 'promise 2/W', 'epoch 2/W', 'complete']],
    ['with an existing log', { restored: restoredOf('', '1A') }, ['promise 3/W', 'epoch 3/W']],
  ];
  for (const [what, options, writes] of full) {
    it(`stays in recovery while its disk is full, ${what}`, () => {
      const journal = new ManualDisk();
      journal.isFull = true;
      const harness = new MasterHarness({ names: [], journal, ...options }).tick(0);
      assert.equal(harness.master.status(), 'recovering');
      assert.equal(harness.logEvents[0]?.fields.reason, 'the disk is full');
      journal.isFull = false;
      assert.equal(harness.tick(harness.master.nextWakeAt()).master.status(), 'ok');
      assert.deepEqual(journal.writes, writes);
    });
  }

  it('counts no copy toward w until the entry is durable on its own disk', () => {
    const { harness, sync } = onDisk();
    harness.append('a', { w: 2 }).ack('s1', 1).ack('s2', 1);
    assert.deepEqual([harness.master.waiting, harness.master.committed], [1, 0]);
    sync();
    assert.deepEqual([harness.master.waiting, harness.master.committed], [0, 1]);
  });

  it('reports an append as blocked until it is durable on its own disk', () => {
    const { harness, sync } = onDisk();
    harness.append('a', { w: 1 });
    assert.deepEqual(harness.master.blockedRanges(), [{ from: 1, to: 1, w: 1 }]);
    sync();
    assert.deepEqual(harness.master.blockedRanges(), []);
  });

  it('does not count itself toward w until the log that it took over is durable', () => {
    const journal = new ManualDisk(2);
    journal.durableLength = 1;
    const harness = new MasterHarness({
      names: [],
      journal,
      restored: restoredOf('1A:ab', '1A'),
    }).tick(0);
    assert.equal(harness.ackedBy(1).await(1, 1, { as: 'alice' }), 'seq 1 waits');
    journal.sync(2);
    harness.master.synced();
    harness.did('alice acked').ackedBy(2, 'master');
  });
});
