/** The `delays` scenario reports figures only if the messages that should wait were still waiting. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { requireDelayed } from '../../bench/delays/cluster.ts';

test('a million waiting messages are counted as 100,000', () => {
  assert.doesNotThrow(() =>
    requireDelayed({ backlog: 100_000, delayed: 100_000, inFlight: 0 }, 1e6),
  );
});

test('a waiting message that is due, in flight or finished fails the measurement', () => {
  const check = (backlog: number, delayed: number, inFlight: number) => () =>
    requireDelayed({ backlog, delayed, inFlight }, 3);
  assert.throws(check(3, 2, 0), /expected 3 delayed messages; got 2 of a backlog of 3/);
  assert.throws(check(3, 3, 1), /and 1 in flight/);
  assert.throws(check(2, 2, 0), /got 2 of a backlog of 2/);
});
