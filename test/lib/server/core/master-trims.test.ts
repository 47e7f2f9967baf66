import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ManualDisk } from '../../../../harness/server/core/log/manual-disk.ts';
import { MasterHarness, ROUND_MS } from '../../../../harness/server/core/master-harness.ts';

it('ends a wait with "trimmed" as soon as the trim of its entry is durable', () => {
  const disk = new ManualDisk();
  const retention = { messages: 1, bytes: 0, ms: 0 };
  const harness = new MasterHarness({ journal: disk, retention }).allUp();
  const sync = () => {
    disk.sync();
    harness.master.synced();
  };
  harness.append('a', { w: 3, as: 'alice' }).append('b').ack('s1', 2);
  sync();
  for (const round of [1, 2, 3, 4]) harness.round(round * ROUND_MS, { s1: 2 });
  harness.skip();
  assert.equal(harness.master.log.start, 1, 'the trim is not durable yet');
  sync();
  harness.did('alice trimmed');
  assert.equal(harness.master.log.start, 2);
});

it('sends an empty frame to a secondary that is missing only trimmed entries', () => {
  const harness = new MasterHarness().allUp();
  for (const seq of [1, 2, 3]) harness.append('a').ack('s1', seq);
  harness.skip().replica.trim(4);
  harness.ack('s2', 1).did('abort s2', 'open s2#2', 'send s2 4..3');
});

it('opens a new stream from the start of the log if the next entry for a secondary was trimmed', () => {
  const harness = new MasterHarness().allUp();
  // Until s2 acknowledges its first frame, it is sent no other.
  for (const seq of [1, 2, 3]) harness.append('a').ack('s1', seq);
  harness.skip().replica.trim(3);
  harness.ack('s2', 1).did('abort s2', 'open s2#2', 'send s2 3..3');
});
