/** The master logs `waiting-for-nodes` once when clients wait a long time for some nodes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { MasterHarness } from '../../../../../harness/server/core/master-harness.ts';

/** The pending nodes of each `waiting-for-nodes` event so far. */
function pendingWarnings({ logEvents }: MasterHarness): unknown[] {
  return logEvents
    .filter(({ event }) => event === 'waiting-for-nodes')
    .map(({ fields }) => fields.pending);
}

/** Runs `count` heartbeat rounds, one per second. */
function rounds(
  harness: MasterHarness,
  count: number,
  lengths: Record<string, number>,
): MasterHarness {
  const { now } = harness;
  for (let round = 1; round <= count; round += 1) harness.round(now + round * 1000, lengths);
  return harness;
}

describe('a stalled write concern', () => {
  it('is logged once for all clients, and again if the node acked in between', () => {
    const harness = new MasterHarness().allUp();
    harness.append('a', { w: 'all' }).append('b', { w: 'all' }).ack('s1', 2);
    rounds(harness, 2, { s1: 2 });
    assert.deepEqual(pendingWarnings(harness), []);
    rounds(harness, 20, { s1: 2 });
    assert.deepEqual(pendingWarnings(harness), [['s2']]);
    harness.ack('s2', 2).append('c', { w: 'all' }).ack('s1', 3);
    rounds(harness, 5, { s1: 3 });
    assert.deepEqual(pendingWarnings(harness), [['s2'], ['s2']]);
  });

  it('is timed per entry, so it is logged although clients time out and retry', () => {
    const harness = new MasterHarness().allUp().append('a', { w: 'all', waitMs: 900 }).ack('s1', 1);
    for (let time = 1; time <= 5; time += 1) {
      rounds(harness, 1, { s1: 1 });
      harness.await(1, 'all', { waitMs: 1100 });
    }
    assert.deepEqual(pendingWarnings(harness), [['s2']]);
  });

  it('is not logged while entries keep being acknowledged', () => {
    const harness = new MasterHarness().allUp();
    for (let length = 1; length <= 10; length += 1) {
      harness.append('a', { w: 'all' }).ack('s1', length);
      rounds(harness, 1, { s1: length, s2: length - 1 });
      harness.ack('s2', length);
    }
    assert.deepEqual(pendingWarnings(harness), []);
  });
});
