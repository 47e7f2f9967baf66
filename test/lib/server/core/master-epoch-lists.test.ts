/**
 * A master sends an epoch list that does not fit one frame in parts, and omits what the secondary
 * already has.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { replyOf, restoredOf } from '../../../../harness/server/core/fixtures.ts';
import { ManualDisk } from '../../../../harness/server/core/log/manual-disk.ts';
import { MasterHarness } from '../../../../harness/server/core/master-harness.ts';

/**
 * A master that resumes a log of `count` entries in as many epochs; two epochs fit in a frame. The
 * secondary reports `length` entries, the last one from `lastEpoch`. The log starts at `start`.
 */
function masterWithEpochs(
  length: number,
  lastEpoch: number,
  lastWriter = 'w',
  count = 7,
  start = 1,
): MasterHarness {
  const entries = Array.from({ length: count }, (_, i) => `${i + 1}w:x`).join(' ');
  const restored = restoredOf(entries, `${count}w`);
  restored.log.trim(start);
  const journal = new ManualDisk(count);
  const harness = new MasterHarness({ names: ['s1'], journal, restored, frameEpochsMax: 2 }).tick(
    0,
  );
  const prepareReply = replyOf('W', { lastEpoch, lastWriter, isComplete: true });
  harness.beat('s1', length, { logId: 'L', epoch: count });
  return harness.beat('s1', length, { logId: 'L', epoch: count + 1, prepareReply }).skip();
}

/** The secondary acks one part of the list and reports this length. */
function ackPart(harness: MasterHarness, length: number, bootId = 's1/1'): MasterHarness {
  return harness.ack('s1', length, { epoch: 8, bootId, isLogMatched: false });
}

describe('Master: an epoch list that does not fit one frame', () => {
  it("is sent in parts before any entry if the secondary's epochs are unknown", () => {
    const harness = masterWithEpochs(3, 0).did();
    assert.deepEqual(harness.parts, ['s1 1..2 more', 's1 3..4 more', 's1 5..6 more']);
    ackPart(ackPart(harness, 3), 9).expectPeer('s1', { length: 0 }); // The logs are not matched yet.
    ackPart(harness.did(), 3).did('send s1 1..0');
    assert.equal(harness.parts.at(-1), 's1 7..8');
    harness.ack('s1', 3, { epoch: 8 }).did('send s1 4..7').expectPeer('s1', { length: 3 });
    assert.equal(harness.parts.length, 4);
  });

  it('starts at the newest epoch that the secondary reported or acknowledged', () => {
    const harness = ackPart(masterWithEpochs(6, 6), 6)
      .ack('s1', 7, { epoch: 8 })
      .tick(60_000)
      .append('8');
    assert.deepEqual(harness.parts, ['s1 6..7 more', 's1 8', 's1 7..8']);
  });

  it('is sent in full on every other retry, because the known epochs may be stale', () => {
    const harness = masterWithEpochs(7, 7).fail('s1').tick(1000);
    assert.deepEqual(harness.parts.splice(0).slice(1, 2), ['s1 1..2 more']);
    assert.deepEqual(harness.fail('s1').tick(10_000).parts, ['s1 7..8']);
  });

  it('continues if a new incarnation of the secondary responds, and logs the restart', () => {
    const harness = masterWithEpochs(3, 0);
    for (let i = 0; i < 3; i += 1) ackPart(harness, 0, 'another');
    assert(harness.events().includes('secondary-restarted'));
    assert.equal(harness.parts.at(-1), 's1 7..8');
    harness.ack('s1', 7, { epoch: 8, bootId: 'another' }).expectPeer('s1', { length: 7 });
  });

  it('is sent in full to a new incarnation, whatever the previous one reported', () => {
    const harness = ackPart(masterWithEpochs(6, 6), 6, 'another');
    for (const now of [1000, 10_000]) {
      harness.parts.length = 0;
      harness.fail('s1').tick(now);
      assert.deepEqual(harness.parts, ['s1 1..2 more', 's1 3..4 more', 's1 5..6 more']);
    }
    assert.equal(harness.starts.get('s1')?.bootId, 'another');
  });

  it('carries the start of a trimmed log in every part', () => {
    const harness = masterWithEpochs(0, 0, '', 7, 3);
    assert.deepEqual(harness.starts.get('s1')?.part, { offset: 4, hasMore: true, start: 3 });
  });

  it('is limited to the window of 8 frames in flight', () => {
    const harness = masterWithEpochs(0, 0, '', 40);
    assert.equal(harness.parts.length, 8);
    harness.ack('s1', 0, { epoch: 41, isLogMatched: false });
    assert.deepEqual(harness.parts.slice(8), ['s1 17..18 more']);
  });
});
