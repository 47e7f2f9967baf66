import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { range } from '../../../../../harness/support/range.ts';
import { WriteConcernTracker } from '../../../../../src/lib/server/core/concerns/write-concern.ts';

function wait(tracker: WriteConcernTracker, seq: number, w: number, count?: number) {
  const times = { deadline: Number.POSITIVE_INFINITY, since: 0 };
  const waiter = { seq, ...(count && { count }), w, concern: w, ...times, onEnd: () => {} };
  tracker.add(waiter);
  return waiter;
}

const listRanges = (tracker: WriteConcernTracker) =>
  tracker.blockedRanges().map(({ from, to, w }) => `${from}-${to} w=${w}`);

describe('the blocked ranges of a master', () => {
  it('merges adjacent and overlapping waits that have the same w', () => {
    const tracker = new WriteConcernTracker(3);
    wait(tracker, 1, 3);
    wait(tracker, 4, 3, 3);
    wait(tracker, 3, 3);
    wait(tracker, 5, 2);
    wait(tracker, 6, 3);
    assert.deepEqual(listRanges(tracker), ['1-4 w=3', '5-5 w=2', '6-6 w=3']);
  });

  it('omits the waits that have ended', () => {
    const tracker = new WriteConcernTracker(2);
    const waiters = range(1, 5).map((seq) => wait(tracker, seq, 2));
    tracker.update([5, 1]);
    tracker.remove(waiters[2] ?? assert.fail());
    assert.deepEqual(listRanges(tracker), ['2-2 w=2', '4-5 w=2']);
  });

  it('has only the newest 100 ranges', () => {
    const tracker = new WriteConcernTracker(3);
    for (const seq of range(1, 500)) wait(tracker, seq, 2 + (seq % 2));
    const seqs = tracker.blockedRanges().map(({ to }) => to);
    assert.deepEqual(seqs, range(401, 500));
  });

  it('examines only the newest 10,000 waiters of a w', () => {
    const tracker = new WriteConcernTracker(2);
    for (const seq of range(1, 10_005)) wait(tracker, seq, 2);
    assert.deepEqual(listRanges(tracker), ['6-10005 w=2']);
  });
});
