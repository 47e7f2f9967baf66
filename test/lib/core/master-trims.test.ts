import assert from 'node:assert/strict';
import { it } from 'node:test';
import { SlowDisk } from './log/slow-disk.ts';
import { ROUND_MS, Stage } from './stage.ts';

it('ends a wait with "trimmed" as soon as the trim of its entry is durable', () => {
  const disk = new SlowDisk();
  const retention = { messages: 1, bytes: 0, ms: 0 };
  const stage = new Stage({ journal: disk, retention }).allUp();
  const sync = () => {
    disk.sync();
    stage.master.synced();
  };
  stage.append('a', { w: 3, as: 'alice' }).append('b').ack('s1', 2);
  sync();
  for (const round of [1, 2, 3, 4]) stage.round(round * ROUND_MS, { s1: 2 });
  stage.skip();
  assert.equal(stage.master.log.start, 1, 'the trim is not durable yet');
  sync();
  stage.did('alice trimmed');
  assert.equal(stage.master.log.start, 2);
});
