import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, seeds } from '../../../../../harness/server/support.ts';
import type { WriteConcern } from '../../../../../src/lib/protocol/appends/write-concern-value.ts';
import { WriteConcernTracker } from '../../../../../src/lib/server/core/concerns/write-concern.ts';

const NEVER = Number.POSITIVE_INFINITY;

/** A tracker with named waiters, and a record of how their waits end. */
class TrackerHarness {
  readonly tracker: WriteConcernTracker;
  readonly ended: string[] = [];

  constructor(nodes: number) {
    this.tracker = new WriteConcernTracker(nodes);
  }

  wait(
    name: string,
    seq: number,
    w: number,
    deadline = NEVER,
    since = 0,
    concern: WriteConcern = w,
  ) {
    const onEnd = (end: string) => this.ended.push(`${name} ${end}`);
    const waiter = { seq, w, concern, deadline, since, onEnd };
    this.tracker.add(waiter);
    return waiter;
  }
}

describe('WriteConcernTracker', () => {
  it('releases waiters with the same w in seq order', () => {
    const harness = new TrackerHarness(2);
    harness.wait('c', 3, 2);
    harness.wait('a', 1, 2);
    harness.wait('b', 2, 2);
    harness.tracker.update([3, 2]);
    assert.deepEqual(harness.ended, ['a acked', 'b acked']);
    harness.tracker.update([3, 3]);
    assert.deepEqual(harness.ended, ['a acked', 'b acked', 'c acked']);
  });

  it('adjusts majority and all when the cluster is resized', () => {
    const harness = new TrackerHarness(3);
    harness.wait('majority', 1, 2, NEVER, 0, 'majority');
    harness.wait('all', 1, 3, NEVER, 0, 'all');
    harness.wait('three', 1, 3, 90);
    harness.tracker.resize(4);
    harness.tracker.update([1, 1, 0, 0]);
    assert.deepEqual(harness.ended, [], 'a majority of four is three');
    harness.tracker.resize(2);
    assert.deepEqual(harness.ended.splice(0), ['three timeout'], 'w=3 cannot be met by 2 nodes');
    assert.deepEqual([harness.tracker.nodes, harness.tracker.nextDeadline], [2, NEVER]);
    harness.tracker.update([1, 1]);
    assert.deepEqual(harness.ended, ['majority acked', 'all acked']);
  });

  it('matches a model that counts the acks of every entry, in 300 random histories', () => {
    for (const seed of seeds(300)) countNaively(new Dice(seed));
  });
});

/**
 * Runs one random history against the tracker and a list of waiters that is scanned at every step.
 */
function countNaively(dice: Dice): void {
  const nodes = dice.integer(1, 5);
  const harness = new TrackerHarness(nodes);
  const lengths = new Array<number>(nodes).fill(0);
  let waiters: { name: string; waiter: ReturnType<TrackerHarness['wait']> }[] = [];
  const holders = (seq: number) => lengths.filter((length) => length >= seq).length;
  const end = (why: string, isOver: (waiter: ReturnType<TrackerHarness['wait']>) => boolean) => {
    const over = waiters.filter(({ waiter }) => isOver(waiter));
    waiters = waiters.filter(({ waiter }) => !isOver(waiter));
    assert.deepEqual(
      harness.ended.splice(0).sort(),
      over.map(({ name }) => `${name} ${why}`).sort(),
    );
  };
  let lastAwaited = 0;
  for (let step = 0; step < 80; step += 1) {
    const act = dice.pick(['wait', 'wait', 'update', 'update', 'expire', 'remove'] as const);
    if (act === 'wait') {
      const deadline = dice.chance(0.5) ? step + dice.integer(1, 20) : NEVER;
      const seq = dice.integer(1, 20);
      const w = dice.integer(1, nodes);
      lastAwaited = Math.max(lastAwaited, seq);
      waiters.push({ name: `${step}`, waiter: harness.wait(`${step}`, seq, w, deadline, step) });
    } else if (act === 'update') {
      lengths[dice.integer(0, nodes - 1)] = dice.integer(0, 20);
      harness.tracker.update(lengths);
      end('acked', ({ seq, w }) => holders(seq) >= w);
    } else if (act === 'expire') {
      harness.tracker.expire(step);
      end('timeout', ({ deadline }) => deadline <= step);
    } else if (waiters.length > 0) {
      const [removed] = waiters.splice(dice.integer(0, waiters.length - 1), 1);
      // Removal is idempotent.
      for (const _ of [1, 2]) harness.tracker.remove((removed as (typeof waiters)[0]).waiter);
    }
    const seq = dice.integer(1, 20);
    const w = dice.integer(1, nodes + 1);
    assert.equal(harness.tracker.isAckedBy(seq, w), holders(seq) >= w);
    const { waiting, nextDeadline, oldestSince, firstAwaited, largestW } = harness.tracker;
    const first = (of: 'deadline' | 'since' | 'seq') =>
      Math.min(NEVER, ...waiters.map(({ waiter }) => waiter[of]));
    const largest = Math.max(0, ...waiters.map(({ waiter }) => waiter.w));
    const expected = [waiters.length, first('deadline'), first('since'), first('seq'), largest];
    assert.deepEqual([waiting, nextDeadline, oldestSince, firstAwaited, largestW], expected);
    assert.equal(harness.tracker.lastAwaited, lastAwaited);
  }
  harness.tracker.endAll('stopping');
  end('stopping', () => true);
}
