/** Sealing before a segment is full: after a trim, and by the time that the segment spans. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SealingDisk } from '../../../../../harness/server/core/log/sealing-disk.ts';
import { NodeHarness } from '../../../../../harness/server/core/node-harness.ts';
import { ConsumerReplica } from '../../../../../src/lib/server/consumers/table/replica.ts';
import { packMessages } from '../../../../../src/lib/server/core/log/messages.ts';
import {
  SEAL_INTERVAL_MS,
  SEGMENT_SPAN_MS_MIN,
} from '../../../../../src/lib/server/core/log/seal-schedule.ts';

const NEVER = Number.POSITIVE_INFINITY;
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** The timestamp of a log's first message. */
const BEGIN = 1.7e12;

/** A log whose segments are never full. */
function createLog() {
  const disk = new SealingDisk(NEVER, 1000);
  const replica = new ConsumerReplica(disk);
  replica.begin('L');
  /** Appends one message, and returns whether that sealed the open segment. */
  const append = (time = BEGIN): boolean => {
    const before = replica.log.coldLength;
    const messages = { ...packMessages(['m']), times: [[0, time] as const] };
    replica.append(messages, { epoch: 1, writer: 'W' }, []);
    return replica.log.coldLength > before;
  };
  const trim = (start: number): void => {
    replica.trim(start);
    disk.sync();
    replica.settleTrim();
  };
  return { disk, replica, append, trim };
}

describe('an open segment with trimmed entries', () => {
  it('is sealed at once, and then at most every 10 s, on a node without a master or retention', () => {
    const { replica, append, trim } = createLog();
    const harness = new NodeHarness({ config: { master: null, election: null } }, replica);
    for (let i = 0; i < 2; i += 1) append();
    assert.equal(harness.tick(5).node.nextWakeAt(), NEVER);
    trim(2);
    assert.ok(harness.node.nextWakeAt() <= 5);
    assert.equal(harness.tick(5).replica.log.coldLength, 2);
    append();
    trim(3);
    assert.equal(harness.node.nextWakeAt(), NEVER, 'only a sealed segment is trimmed');
    trim(4);
    assert.equal(harness.node.nextWakeAt(), 5 + SEAL_INTERVAL_MS);
    assert.equal(harness.tick(4 + SEAL_INTERVAL_MS).replica.log.coldLength, 2);
    assert.equal(harness.tick(5 + SEAL_INTERVAL_MS).replica.log.coldLength, 3);
    assert.equal(harness.node.nextWakeAt(), NEVER);
  });

  it('is sealed 10 s after a failed attempt', () => {
    const { disk, replica, append, trim } = createLog();
    append();
    trim(2);
    disk.isFull = true;
    replica.sealTrimmed(0);
    assert.deepEqual([replica.log.coldLength, replica.nextSealAt], [0, SEAL_INTERVAL_MS]);
    disk.isFull = false;
    replica.sealTrimmed(SEAL_INTERVAL_MS);
    assert.deepEqual([replica.log.coldLength, replica.nextSealAt], [1, NEVER]);
  });

  it('sets no timer on a node without a disk', () => {
    const { replica } = new NodeHarness({ texts: ['a', 'b'] });
    replica.trim(2);
    assert.deepEqual([replica.log.start, replica.nextSealAt], [2, NEVER]);
  });
});

describe('the time that a segment spans', () => {
  it('is 10 minutes in a young log, and excludes the append that follows a pause', () => {
    const { replica, append } = createLog();
    const offsets = [0, SEGMENT_SPAN_MS_MIN - SEAL_INTERVAL_MS, SEGMENT_SPAN_MS_MIN, DAY_MS];
    const seals = offsets.map((ms) => append(BEGIN + ms));
    assert.deepEqual(seals, [false, false, true, true]);
    assert.equal(replica.log.coldLength, 3);
  });

  it('is at most an eighth of the retention time, which makes at most ten segments', () => {
    const { replica, append, trim } = createLog();
    const retainedHours = 30 * 24;
    const firstSeqs = [1];
    for (let seq = 1; seq <= 3 * retainedHours; seq += 1) {
      if (append(BEGIN + seq * HOUR_MS)) firstSeqs.push(seq);
      trim(seq + 1 - retainedHours);
      assert.ok(seq - (firstSeqs.at(-1) as number) <= retainedHours / 8);
    }
    assert.ok(firstSeqs.filter((seq) => seq > replica.log.start).length + 1 <= 10);
  });

  it('grows with the age of an untrimmed log: ten years make at most 100 segments', () => {
    const { append } = createLog();
    let segments = 1;
    for (let ms = 0; ms < 3653 * DAY_MS; ms += Math.max(60_000, Math.floor(ms / 200))) {
      if (append(BEGIN + ms)) segments += 1;
    }
    assert.ok(segments > 80 && segments <= 100, `${segments} segments`);
  });

  it('is unknown if its first entry has no timestamp', () => {
    const { append } = createLog();
    assert.deepEqual([append(0), append(BEGIN), append(BEGIN + DAY_MS)], [false, false, false]);
  });

  it('is checked again 10 s after a failed seal, not at every append', () => {
    const { disk, append } = createLog();
    const late = BEGIN + DAY_MS;
    append();
    disk.isFull = true;
    append(late);
    disk.isFull = false;
    assert.deepEqual([append(late + 1), append(late + SEAL_INTERVAL_MS)], [false, true]);
  });
});
