/** The master logs `waiting-for-nodes` once when clients wait a long time for some nodes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Stage } from '../stage.ts';

/** The pending nodes of each `waiting-for-nodes` event so far. */
function told({ logEvents }: Stage): unknown[] {
  return logEvents
    .filter(({ event }) => event === 'waiting-for-nodes')
    .map(({ fields }) => fields.pending);
}

/** Runs `count` heartbeat rounds, one per second. */
function rounds(stage: Stage, count: number, lengths: Record<string, number>): Stage {
  const { now } = stage;
  for (let round = 1; round <= count; round += 1) stage.round(now + round * 1000, lengths);
  return stage;
}

describe('a stalled write concern', () => {
  it('is logged once for all clients, and again if the node acked in between', () => {
    const stage = new Stage().allUp();
    stage.append('a', { w: 'all' }).append('b', { w: 'all' }).ack('s1', 2);
    rounds(stage, 2, { s1: 2 });
    assert.deepEqual(told(stage), []);
    rounds(stage, 20, { s1: 2 });
    assert.deepEqual(told(stage), [['s2']]);
    stage.ack('s2', 2).append('c', { w: 'all' }).ack('s1', 3);
    rounds(stage, 5, { s1: 3 });
    assert.deepEqual(told(stage), [['s2'], ['s2']]);
  });

  it('is timed per entry, so it is logged although clients time out and retry', () => {
    const stage = new Stage().allUp().append('a', { w: 'all', waitMs: 900 }).ack('s1', 1);
    for (let time = 1; time <= 5; time += 1) {
      rounds(stage, 1, { s1: 1 });
      stage.await(1, 'all', { waitMs: 1100 });
    }
    assert.deepEqual(told(stage), [['s2']]);
  });

  it('is not logged while entries keep being acknowledged', () => {
    const stage = new Stage().allUp();
    for (let length = 1; length <= 10; length += 1) {
      stage.append('a', { w: 'all' }).ack('s1', length);
      rounds(stage, 1, { s1: length, s2: length - 1 });
      stage.ack('s2', length);
    }
    assert.deepEqual(told(stage), []);
  });
});
