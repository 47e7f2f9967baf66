/** The extra polls after an `add`, on a virtual clock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { range } from '../../../../harness/support/range.ts';
import { NEVER_MS } from '../../../../harness/support/time.ts';
import { CancelScope } from '../../../../src/lib/sdk/client/cancel-scope.ts';
import { CommitWatch } from '../../../../src/lib/sdk/postgres/commit-watch.ts';
import { PollTimer } from '../../../../src/lib/sdk/postgres/poll-timer.ts';

/** Runs for 2 s, and returns the times of the extra polls, and of those that may take the lease. */
function simulate(addTimes: readonly number[], otherRowsPerMs = 0) {
  const watch = new CommitWatch();
  const polls: number[] = [];
  const preemptions: number[] = [];
  watch.recordPoll(-500, -500 * otherRowsPerMs);
  for (let now = 0; now < 2000; now += 1) {
    if (watch.nextPollAt <= now) {
      watch.recordPoll(now, now * otherRowsPerMs);
      polls.push(now);
      if (watch.isExpecting(now)) preemptions.push(now);
    }
    if (addTimes.includes(now)) watch.recordAdd(now);
  }
  return { polls, preemptions };
}

test('plans no poll without an add', () => {
  assert.deepEqual(simulate([]).polls, []);
});

test('plans 13 polls at growing intervals for an add that is rolled back', () => {
  const times = [1, 2, 4, 6, 9, 14, 21, 32, 48, 72, 108, 162, 243];
  assert.deepEqual(simulate([0]), { polls: times, preemptions: times });
});

test('plans 200 polls per second, and a burst of 20, for a transaction that keeps adding', () => {
  assert.equal(simulate(range(0, 2000)).polls.length, 419);
});

test('leaves the lease to a holder that sends 1,000 rows per second, and polls rarely', () => {
  const { polls, preemptions } = simulate(range(0, 2000), 1);
  assert.deepEqual([polls.length, preemptions], [10, []]);
});

test('polls until it has claimed as many rows as were added', () => {
  const watch = new CommitWatch();
  watch.recordAdd(0);
  watch.recordAdd(10);
  watch.recordPoll(11, 70);
  watch.recordClaim(12, 71);
  assert.equal(watch.nextPollAt, 14);
  watch.recordClaim(15, 72);
  assert.deepEqual([watch.nextPollAt, watch.isExpecting(15)], [Number.POSITIVE_INFINITY, false]);
});

test('an add ends a long pause', async () => {
  const timer = new PollTimer(new CommitWatch());
  const running = new CancelScope([]);
  running.expireIn(60_000);
  const waiting = timer.wait(NEVER_MS, running);
  timer.expectCommit();
  await waiting;
  assert.equal(running.isOver, false);
  running.close();
});
