import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { messagesOf } from '../support.ts';
import { keptOf } from './frames.ts';
import { SlowDisk } from './log/slow-disk.ts';
import { Stage, type StageOptions } from './stage.ts';

function onDisk(options: StageOptions = {}) {
  const disk = new SlowDisk();
  const stage = new Stage({ journal: disk, ...options }).allUp();
  /** Makes `length` entries durable, or all of them by default. */
  const sync = (length?: number) => {
    disk.sync(length);
    stage.master.synced();
    return stage;
  };
  return { harness: stage, disk, sync };
}

describe('Master: with a disk', () => {
  it('rejects appends with disk-full without using up a seq, and resumes when there is space', () => {
    const { harness: stage, disk, sync } = onDisk();
    stage.append('a', { key: 'k' });
    sync().skip();
    disk.isFull = true;
    stage.told('rejected {"problem":"disk-full"}', 'b', { key: 'l' });
    stage.told('rejected {"problem":"disk-full"}', ['b', 'c'], { w: 3 });
    const { log, waiting, keys } = stage.did().master;
    assert.deepEqual([messagesOf(log), waiting, keys.find('l')], [['a'], 0, undefined]);
    stage.told('seq 1 acked, a duplicate', 'a', { key: 'k' });
    disk.isFull = false;
    stage.told('seq 2 waits', 'b', { key: 'l' });
    assert.equal(disk.told.at(-1), 'append 2..2 under 1/W, keys 2,l');
  });

  const full: [what: string, options: StageOptions, writes: string[]][] = [
    ['without an existing log', {}, ['begin L', 'promise 2/W', 'epoch 2/W', 'complete']],
    ['with an existing log', { restored: keptOf('', '1A') }, ['promise 3/W', 'epoch 3/W']],
  ];
  for (const [what, options, told] of full) {
    it(`stays in recovery while its disk is full, ${what}`, () => {
      const journal = new SlowDisk();
      journal.isFull = true;
      const stage = new Stage({ names: [], journal, ...options }).tick(0);
      assert.equal(stage.master.status(), 'recovering');
      assert.equal(stage.logEvents[0]?.fields.reason, 'the disk is full');
      journal.isFull = false;
      assert.equal(stage.tick(stage.master.nextWakeAt()).master.status(), 'ok');
      assert.deepEqual(journal.told, told);
    });
  }

  it('does not count itself toward w until the log that it took over is durable', () => {
    const journal = new SlowDisk(2);
    journal.durableLength = 1;
    const stage = new Stage({ names: [], journal, restored: keptOf('1A:ab', '1A') }).tick(0);
    assert.equal(stage.heldBy(1).await(1, 1, { as: 'alice' }), 'seq 1 waits');
    journal.sync(2);
    stage.master.synced();
    stage.did('alice acked').heldBy(2, 'master');
  });
});
