/** How long `work` postpones a job that has no handler. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { type ConsumeOptions, PermanentError, Snooze } from '../../../src/client.ts';
import { OPEN_MAX } from '../../../src/lib/consumers/limits.ts';
import { MissingHandlers } from '../../../src/lib/events/missing-handlers.ts';
import { range } from '../../support/range.ts';

const WEEK = 7 * 24 * 60;
const ORDERED = { orderBy: 'tenant:' };

const appendedAt = (minute: number) => ({ time: new Date(minute * 60_000).toISOString() });

function setUp(t: TestContext, options: ConsumeOptions = {}) {
  t.mock.timers.enable({ apis: ['Date'] });
  const warnings: string[] = [];
  const missing = new MissingHandlers((text) => warnings.push(text), options);
  const deliver = (minute: number, seq: number, fields = {}, type = 'a') => {
    t.mock.timers.setTime(minute * 60_000);
    const job = { seq, attempt: 1, tags: ['job', 'tenant:1'], ...appendedAt(0), ...fields };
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
  const { deliver } = setUp(t, ORDERED);
  for (const seq of range(1, 200)) {
    const minute = WEEK + seq;
    const fresh = { tags: [], ...appendedAt(minute) };
    const outcomes = [deliver(minute, seq), deliver(minute, 1000 + seq, fresh)];
    assert.deepEqual(outcomes, ['snooze', 'snooze'], `minute ${seq}`);
  }
});

for (const [name, options, minute, seq, fields, expected] of [
  ['its next attempt, even a week later', {}, WEEK, 5, { attempt: 2 }, 0],
  ['its retry as a dead letter', {}, 61, 5, {}, 60],
  ['another old job', {}, 61, 6, {}, 60],
  ['an old job of another order key', ORDERED, 61, 6, { tags: ['job', 'tenant:2'] }, 60],
  ['an old job of its order key in a later deploy', ORDERED, WEEK, 6, {}, 60],
  ['a replayed job of its order key', ORDERED, 61, 4, {}, 60],
  ['a job that has waited behind it for an hour', ORDERED, 61, 6, {}, 0],
  ['a job that has waited behind it for 20 minutes', ORDERED, 61, 6, appendedAt(41), 40],
  ['a job behind it whose delay has just ended', { ...ORDERED, delayMs: 3_660_000 }, 61, 6, {}, 60],
  ['a job behind it that has no time', ORDERED, 61, 6, { time: undefined }, 60],
] as const)
  it(`after a job has failed, gives ${expected} minutes to ${name}`, (t) => {
    const { waitOut } = setUp(t, options);
    assert.deepEqual([waitOut(0, 5), waitOut(minute, seq, fields)], [60, expected]);
  });

it('counts a pause, or the time until a replay, as 15 minutes', (t) => {
  const { deliver, waitOut } = setUp(t);
  assert.deepEqual([deliver(0, 1), waitOut(WEEK, 1)], ['snooze', 45]);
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
