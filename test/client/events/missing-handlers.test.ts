/** How long `work` postpones a type that has no handler. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { PermanentError, Snooze } from '../../../src/client.ts';
import { MissingHandlers } from '../../../src/lib/events/missing-handlers.ts';
import { range } from '../../support/range.ts';

const WEEK = 7 * 24 * 60;

function setUp(t: TestContext) {
  let now = 0;
  t.mock.method(Date, 'now', () => now);
  const warnings: string[] = [];
  const missing = new MissingHandlers((text) => warnings.push(text));
  const deliver = (minute: number, seq: number, type = 'a') => {
    now = minute * 60_000;
    const error = missing.postpone(type, seq);
    assert(!(error instanceof PermanentError));
    return error instanceof Snooze ? 'snooze' : 'fail';
  };
  return { deliver, warnings };
}

it('fails a type after an hour, even if each message is new, and warns once', (t) => {
  const { deliver, warnings } = setUp(t);
  const outcomes = range(0, 60).map((minute) => deliver(minute, minute + 1));
  assert.deepEqual(outcomes, [...Array(60).fill('snooze'), 'fail']);
  assert.equal(warnings.length, 1);
});

it('counts the hour for each type', (t) => {
  const { deliver } = setUp(t);
  deliver(0, 1);
  assert.deepEqual([deliver(60, 1), deliver(60, 2, 'b')], ['fail', 'snooze']);
});

it('gives a full hour to a type that was last postponed in an earlier deploy', (t) => {
  const { deliver } = setUp(t);
  deliver(0, 1);
  const outcomes = [WEEK, WEEK + 59, WEEK + 60].map((minute) => deliver(minute, 2));
  assert.deepEqual(outcomes, ['snooze', 'snooze', 'fail']);
});

it('keeps failing a type whose hour has passed', (t) => {
  const { deliver } = setUp(t);
  assert.deepEqual([deliver(0, 1), deliver(60, 1), deliver(WEEK, 2)], ['snooze', 'fail', 'fail']);
});

it('shares one warning and one hour among the types beyond 1,000', (t) => {
  const { deliver, warnings } = setUp(t);
  for (const seq of range(1, 1100)) deliver(0, seq, `type ${seq}`);
  assert.deepEqual([warnings.length, deliver(60, 1100, 'type 1100')], [1001, 'fail']);
});

it('spaces the returns so that they use a tenth of maxPerMinute, up to a minute ahead', (t) => {
  t.mock.method(Date, 'now', () => 1_000_000);
  const missing = new MissingHandlers(() => {}, 600);
  const delays = range(1, 100).map((seq) => (missing.postpone('a', seq) as Snooze).ms);
  assert.deepEqual([...delays.slice(0, 3), delays.at(-1)], [2000, 3000, 4000, 60_000]);
});
