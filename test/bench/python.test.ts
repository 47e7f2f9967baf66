/** How the `python` scenario counts jobs, and skips Celery. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { findPeers } from '../../bench/peers/peers.ts';
import { computeJobRate } from '../../bench/python/journal.ts';

test('the rate counts from the last job of the lead-in, in the order of time', () => {
  assert.equal(computeJobRate('0 100\n3 1100\n1 1000\n2 1050\n', 4, 2), 20);
});

for (const [fault, journal, message] of [
  ['a lost job', '0 10\n', /1 of 2 jobs have run, in 1 handler calls/],
  ['a duplicate', '0 10\n1 20\n1 30\n', /2 of 2 jobs have run, in 3 handler calls/],
  ['a duplicate in place of a lost job', '0 10\n0 20\n', /1 of 2 jobs/],
  ['a job of another backlog', '0 10\n7 20\n', /1 of 2 jobs/],
] as const) {
  test(`${fault} fails the measurement`, () => {
    assert.throws(() => computeJobRate(journal, 2, 1), message);
  });
}

test('with nothing in the PATH, Celery is skipped with a hint', () => {
  const { versions, hints } = findPeers('/nonexistent');
  assert.equal(versions.celery, undefined);
  assert.match(hints.join('\n'), /^skipping celery: /m);
});
