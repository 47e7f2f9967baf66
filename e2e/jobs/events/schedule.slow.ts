/** `events.schedule` on a healthy node, with a clock that the tests set. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as openTelemetry from '@opentelemetry/api';
import { Cron } from 'croner';
import { collected, fakeNode } from '../../../harness/sdk/client/support.ts';
import {
  appendTick,
  buildTick,
  HOUR_MS,
  HOURLY,
  listTicks,
  SINCE,
  setUpClock,
  startSchedule,
  TICKS,
  timeAt,
  waitForTick,
} from '../../../harness/sdk/events/schedule-support.ts';
import { listAncestors, recordSpans } from '../../../harness/sdk/events/spans.ts';
import { range } from '../../../harness/support/range.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { NoAnswerError } from '../../../src/client.ts';
import { EventLog, InvalidEventError, type ScheduleOptions } from '../../../src/events.ts';

const listHours = (from: number, to: number) =>
  range(from, to).map((hour) => timeAt(`${String(hour).padStart(2, '0')}:00`));

/** A `next` with these ticks, which then ends. */
const tickAt =
  (...times: string[]) =>
  (after: Date) =>
    times.map((time) => new Date(time)).find((tick) => tick > after) ?? null;

it('begins after since, at a multiple of everyMs, and tags the event', async (t) => {
  const { log, setClock } = await setUpClock(t, timeAt('00:00'));
  await startSchedule(t, log, HOURLY).settle();
  assert.deepEqual(await listTicks(log), []);
  setClock(timeAt('01:00'));
  await waitForTick(log, timeAt('01:00'));
  const [entry] = await collected(log.readAll());
  assert.deepEqual(entry?.tags, ['due', 'schedule:s', `at:${timeAt('01:00')}`]);
});

for (const [missed, expected] of [
  [undefined, [timeAt('00:00'), timeAt('05:00')]],
  ['all', listHours(0, 5)],
] as const) {
  it(`catches up after downtime with missed: ${missed}`, async (t) => {
    const { log } = await setUpClock(t, timeAt('05:30'));
    await appendTick(log, timeAt('00:00'));
    startSchedule(t, log, { ...HOURLY, missed });
    assert.deepEqual(await waitForTick(log, timeAt('05:00')), expected);
  });
}

it('appends each tick once from eight copies', async (t) => {
  const { log, setClock } = await setUpClock(t);
  const copies = range(1, 8).map(() => startSchedule(t, log, { ...HOURLY, missed: 'all' }));
  setClock(timeAt('12:00'));
  await waitForTick(log, timeAt('12:00'));
  await Promise.all(copies.map((copy) => copy.stop()));
  assert.deepEqual(await listTicks(log), listHours(1, 12));
});

it('appends a tick at majority', async (t) => {
  const { log } = await setUpClock(t, timeAt('01:00'));
  await appendTick(log, timeAt('00:00'));
  const { mock } = t.mock.method(log, 'append');
  await new EventLog(log, TICKS).schedule(
    's',
    { next: tickAt(timeAt('01:00')), since: SINCE },
    buildTick,
  );
  assert.deepEqual(
    mock.calls.map((call) => call.arguments[1]?.w),
    ['majority'],
  );
});

it('drops the earlier tick of a slow copy after another version has appended a later one', async (t) => {
  const { log, setClock } = await setUpClock(t);
  let finish: (() => void) | undefined;
  const buildSlowly = (at: Date) =>
    new Promise<never>((resolve) => {
      finish = () => resolve(buildTick(at) as never);
    });
  const slow = startSchedule(t, log, HOURLY, buildSlowly);
  startSchedule(t, log, { next: tickAt(timeAt('01:10')) });
  setClock(timeAt('01:00'));
  await waitFor('the slow build', () => finish !== undefined);
  setClock(timeAt('01:10'));
  await waitForTick(log, timeAt('01:10'));
  finish?.();
  await slow.settle();
  assert.deepEqual(await listTicks(log), [timeAt('01:10')]);
});

it('appends no tick twice when the clock is set back', async (t) => {
  const { log, setClock } = await setUpClock(t);
  const schedule = startSchedule(t, log, { ...HOURLY, onWarning() {} });
  for (const time of ['02:00', '00:30', '02:00']) {
    setClock(timeAt(time));
    await waitForTick(log, timeAt('02:00'));
    await schedule.settle();
  }
  assert.deepEqual(await listTicks(log), [timeAt('02:00')]);
});

it('waits above 24.8 days, and notices that the machine has slept past the tick', async (t) => {
  const { log, setClock } = await setUpClock(t);
  const at = '2020-03-01T00:00:00.000Z';
  await startSchedule(t, log, { next: tickAt(at) }).settle();
  assert.deepEqual(await listTicks(log), []);
  setClock('2020-03-05T00:00:00.000Z');
  assert.deepEqual(await waitForTick(log, at), [at]);
});

it('finds the latest of 1.5 billion missed ticks', async (t) => {
  const { log } = await setUpClock(t, '2020-01-01T00:30:07.999Z');
  await appendTick(log, new Date(0).toISOString());
  startSchedule(t, log, { everyMs: 1000, since: new Date(0) });
  assert.equal((await waitForTick(log, '2020-01-01T00:30:07.000Z')).length, 2);
});

it('keeps the phase of a next that only adds an interval', async (t) => {
  const { log } = await setUpClock(t, timeAt('09:30'));
  await appendTick(log, timeAt('00:07'));
  startSchedule(t, log, { next: (after) => new Date(+after + HOUR_MS) });
  assert.equal((await waitForTick(log, timeAt('09:07'))).length, 2);
});

it('lets the event loop run during a search for missed ticks', async (t) => {
  const { log } = await setUpClock(t);
  await appendTick(log, new Date(0).toISOString());
  let calls = 0;
  const schedule = startSchedule(t, log, {
    since: new Date(0),
    next(after) {
      if (++calls === 2) setImmediate(schedule.stop);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
      return new Date(+after + 1000);
    },
  });
  await schedule.settle();
  assert(calls < 100, `${calls} calls`);
});

for (const [change, start, expected] of [
  // 03:30 does not exist on March 29.
  ['spring', '2026-03-27', ['03-28T01:30', '03-29T01:00', '03-30T00:30']],
  // 03:30 occurs twice on October 25.
  ['autumn', '2026-10-23', ['10-24T00:30', '10-25T00:30', '10-26T01:30']],
] as const) {
  it(`appends one tick a night with croner across the ${change} change of daylight saving time`, async (t) => {
    const { log, setClock } = await setUpClock(t, `${start}T12:00:00Z`);
    const nightly = new Cron('30 3 * * *', { timezone: 'Europe/Kyiv' });
    const options = { next: (after: Date) => nightly.nextRun(after), since: new Date(Date.now()) };
    const ticks = expected.map((time) => `2026-${time}:00.000Z`);
    const first = startSchedule(t, log, options);
    for (const tick of ticks) {
      setClock(tick);
      await waitForTick(log, tick);
      // A second copy starts an hour later, which in autumn is the same local time.
      setClock(new Date(Date.parse(tick) + HOUR_MS).toISOString());
      const second = startSchedule(t, log, options);
      await Promise.all([first.settle(), second.settle()]);
      await second.stop();
    }
    assert.deepEqual(await listTicks(log), ticks);
  });
}

it('finds the latest tick of croner after years, in the hour that occurs twice', async (t) => {
  const { log } = await setUpClock(t, '2026-10-25T01:25:00Z');
  await appendTick(log, timeAt('00:00'));
  const cron = new Cron('*/10 * * * *', { timezone: 'Europe/Kyiv' });
  startSchedule(t, log, { next: (after) => cron.nextRun(after) });
  assert.equal((await waitForTick(log, '2026-10-25T01:20:00.000Z')).length, 2);
});

it('resolves after the last tick when next returns null', async (t) => {
  const { log } = await setUpClock(t, timeAt('09:00'));
  await appendTick(log, timeAt('00:00'));
  await new EventLog(log, TICKS).schedule(
    's',
    { next: tickAt(...listHours(1, 3)), since: SINCE },
    buildTick,
  );
  assert.deepEqual(await listTicks(log), [timeAt('00:00'), timeAt('03:00')]);
});

it("puts its tags before the event's own that begin with at: or schedule:", async (t) => {
  const { log } = await setUpClock(t, timeAt('09:00'));
  await appendTick(log, timeAt('00:00'));
  const own = ['schedule:other', `at:${timeAt('08:00')}`, 'to:a'];
  const options = { next: tickAt(...listHours(1, 2)), since: SINCE, missed: 'all' } as const;
  await new EventLog(log, TICKS).schedule('s', options, (at) => ({ ...buildTick(at), own }));
  assert.deepEqual(
    (await collected(log.readAll({ from: 2 }))).map(({ tags }) => tags),
    listHours(1, 2).map((at) => ['due', 'to:a', 'schedule:s', `at:${at}`, own[0], own[1]]),
  );
});

it('looks past messages that have its tag but are not its ticks', async (t) => {
  const { log } = await setUpClock(t, timeAt('02:30'));
  await appendTick(log, timeAt('00:00'));
  await log.append(range(1, 20).map(String), { tags: ['schedule:s', 'at:home'] });
  await log.append('other', { tags: ['schedule:other', `at:${timeAt('09:00')}`, 'schedule:s'] });
  startSchedule(t, log, { ...HOURLY, missed: 'all' });
  assert.deepEqual(await waitForTick(log, timeAt('02:00')), listHours(0, 2));
});

it('begins a trace with each tick', async (t) => {
  const listSpans = recordSpans(t);
  const { log } = await setUpClock(t, timeAt('09:00'));
  await appendTick(log, timeAt('00:00'));
  const events = new EventLog(log, TICKS, { openTelemetry });
  await openTelemetry.trace.getTracer('test').startActiveSpan('start', async (span) => {
    await events.schedule('s', { next: tickAt(timeAt('01:00')), since: SINCE }, buildTick);
    span.end();
  });
  const spans = listSpans();
  assert.deepEqual(
    spans.map((span) => listAncestors(spans, span).join()),
    ['create due', 'start'],
  );
  const { traceparent } = JSON.parse((await log.get(2)).message);
  assert(traceparent.includes(spans[0]?.spanContext().spanId));
});

it('rejects for a bad result or an error of next or build, and appends nothing', async (t) => {
  const { log } = await setUpClock(t, timeAt('09:00'));
  await appendTick(log, timeAt('00:00'));
  // From a request of the schedule itself, this error would be retried.
  const fail = () => {
    throw new NoAnswerError('of the application');
  };
  const cases: [options: object, build: unknown, error: RegExp | typeof InvalidEventError][] = [
    [{ next: (after: Date) => after }, buildTick, /TypeError: next must return a time after/],
    [{ next: () => new Date(timeAt('01:00')) }, buildTick, /next must return a time after/],
    [{ next: () => new Date(Number.NaN) }, buildTick, /TypeError: next must return a valid Date/],
    [{ next: () => undefined }, buildTick, /TypeError: next must return a valid Date/],
    [{ next: () => 5 }, buildTick, /TypeError: next must return a valid Date/],
    [{ next: fail }, buildTick, /of the application/],
    [HOURLY, fail, /of the application/],
    [HOURLY, async () => fail(), /of the application/],
    [HOURLY, () => [], /TypeError: build must return one event/],
    [HOURLY, () => ({ type: 'unknown' }), InvalidEventError],
  ];
  const events = new EventLog(log, TICKS);
  for (const [options, build, error] of cases)
    await assert.rejects(
      events.schedule('s', { ...options, since: SINCE, onWarning() {} }, build as never),
      error,
    );
  assert.deepEqual(await listTicks(log), [timeAt('00:00')]);
});

it('rejects a bad argument with a TypeError that names it, before any request', async (t) => {
  const { client, seen } = await fakeNode(t, () => {});
  const events = new EventLog(client, TICKS);
  const reject = (name: unknown, options: unknown, build: unknown, message: RegExp) =>
    assert.rejects(events.schedule(name as string, options as ScheduleOptions, build as never), {
      name: 'TypeError',
      message,
    });
  for (const name of ['', 'a b', 'a,b', 'a*', '\ud800', 'é'.repeat(124), 7, undefined])
    await reject(name, HOURLY, buildTick, /^the name of a schedule/);
  for (const everyMs of [999, 1000.5, '1000', Number.NaN, Number.POSITIVE_INFINITY, null])
    await reject('s', { everyMs }, buildTick, /^everyMs must/);
  for (const options of [undefined, {}, { ...HOURLY, next: tickAt() }])
    await reject('s', options, buildTick, /either everyMs or next/);
  for (const since of ['2020-01-01', 0, null, new Date(Number.NaN)])
    await reject('s', { ...HOURLY, since }, buildTick, /^since must be a valid Date/);
  await reject('s', { next: '0 3 * * *' }, buildTick, /^next must/);
  await reject('s', { ...HOURLY, missed: 'none' }, buildTick, /^missed must/);
  await reject('s', { ...HOURLY, mised: 'all' }, buildTick, /no option 'mised'/);
  await reject('s', { ...HOURLY, signal: new AbortController() }, buildTick, /^signal must/);
  await reject('s', { ...HOURLY, onWarning: 'log' }, buildTick, /^onWarning must/);
  await reject('s', HOURLY, { type: 'due' }, /^build/);
  assert.deepEqual(seen, []);
});

it('resolves without a request if its signal has already aborted', async (t) => {
  const { client, seen } = await fakeNode(t, () => {});
  const options = { ...HOURLY, signal: AbortSignal.abort() };
  await new EventLog(client, TICKS).schedule('s', options, buildTick);
  assert.deepEqual(seen, []);
});

it('resolves at an abort while build hangs', async (t) => {
  const { log, setClock } = await setUpClock(t);
  let isBuilding = false;
  const schedule = startSchedule(t, log, HOURLY, () => {
    isBuilding = true;
    return new Promise<never>(() => {});
  });
  setClock(timeAt('01:00'));
  await waitFor('the build', () => isBuilding);
  assert.equal(await schedule.stop(), undefined);
});

it('clears its timer at an abort', async (t) => {
  const { client } = await fakeNode(t, () => {});
  t.mock.method(client, 'read', async () => ({ start: 1, length: 0, position: 'p' }));
  t.mock.method(client, 'readAll', async function* () {});
  const set = t.mock.method(globalThis, 'setTimeout');
  const clear = t.mock.method(globalThis, 'clearTimeout');
  const stop = new AbortController();
  const options = { next: tickAt('2999-01-01'), since: SINCE, signal: stop.signal };
  const running = new EventLog(client, TICKS).schedule('s', options, buildTick);
  await new Promise(setImmediate);
  stop.abort();
  await running;
  const timer = set.mock.calls.find((call) => call.arguments[1] === 1000)?.result;
  assert(timer !== undefined && clear.mock.calls.some((call) => call.arguments[0] === timer));
});
