/** How long `work` postpones a job that has no handler. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { range } from '../../../../harness/support/range.ts';
import { PermanentError, Snooze } from '../../../../src/client.ts';
import { OPEN_MAX } from '../../../../src/lib/protocol/consumers/limits.ts';
import { MissingHandlers } from '../../../../src/lib/sdk/events/missing-handlers.ts';

const WEEK = 7 * 24 * 60;

const appendedAt = (minute: number) => ({ time: new Date(minute * 60_000).toISOString() });

function setUp(t: TestContext) {
  t.mock.timers.enable({ apis: ['Date'] });
  const warnings: string[] = [];
  const missing = new MissingHandlers((text) => warnings.push(text));
  const deliver = (minute: number, seq: number, fields = {}, type = 'a') => {
    t.mock.timers.setTime(minute * 60_000);
    const job = { seq, attempt: 1, ...appendedAt(0), ...fields };
    const error = missing.postpone(type, job);
    assert(!(error instanceof PermanentError));
    return error instanceof Snooze ? 'snooze' : 'fail';
  };
  /** Delivers a job every minute, and returns the minutes until it fails. */
  const waitOut = (from: number, seq: number, fields = {}) =>
    range(0, 120).find((minutes) => deliver(from + minutes, seq, fields) === 'fail');
  return { deliver, waitOut, warnings };
}

it('fails a job that it has postponed for an hour, and warns once', (t) => {
  const { waitOut, warnings } = setUp(t);
  assert.deepEqual([waitOut(0, 1), warnings.length], [60, 1]);
});

it('fails no job of a long canary deploy, however old the job is', (t) => {
  const { deliver } = setUp(t);
  for (const seq of range(1, 200)) {
    const minute = WEEK + seq;
    const fresh = appendedAt(minute);
    const outcomes = [deliver(minute, seq), deliver(minute, 1000 + seq, fresh)];
    assert.deepEqual(outcomes, ['snooze', 'snooze'], `minute ${seq}`);
  }
});

for (const [name, minute, seq, fields, expected] of [
  ['its next attempt, even a week later', WEEK, 5, { attempt: 2 }, 0],
  ['its retry as a dead letter', 61, 5, {}, 60],
  ['another old job', 61, 6, {}, 60],
] as const)
  it(`after a job has failed, gives ${expected} minutes to ${name}`, (t) => {
    const { waitOut } = setUp(t);
    assert.deepEqual([waitOut(0, 5), waitOut(minute, seq, fields)], [60, expected]);
  });

it('fails a job that returns only after its hour', (t) => {
  const { deliver } = setUp(t);
  assert.deepEqual([deliver(0, 1), deliver(60, 1)], ['snooze', 'fail']);
});

it('remembers as many jobs as a consumer can snooze, and no more', (t) => {
  const { deliver, waitOut } = setUp(t);
  for (const seq of [1, 2, 1, ...range(3, OPEN_MAX + 1)]) deliver(0, seq);
  assert.deepEqual([waitOut(10, 1), waitOut(70, 2)], [50, 60]);
});

it('shares one warning among the types beyond 1,000', (t) => {
  const { deliver, warnings } = setUp(t);
  for (const seq of range(1, 1100)) deliver(0, seq, {}, `type ${seq}`);
  assert.equal(warnings.length, 1001);
});

it('spaces the returns so that they use a tenth of maxPerMinute, up to a minute ahead', (t) => {
  t.mock.method(Date, 'now', () => 1_000_000);
  const missing = new MissingHandlers(() => {}, { maxPerMinute: 600 });
  const postpone = (seq: number) => missing.postpone('a', { seq, attempt: 1 }) as Snooze;
  const delays = range(1, 100).map((seq) => postpone(seq).ms);
  assert.deepEqual([...delays.slice(0, 3), delays.at(-1)], [2000, 3000, 4000, 60_000]);
});
