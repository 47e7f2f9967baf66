/** `events.schedule` without `since`, or with a wrong `next`, a wrong clock, and results that copy its tags. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { fakeNode } from '../../../../harness/sdk/client/support.ts';
import {
  appendTick,
  buildTick,
  HOUR_MS,
  HOURLY,
  listTicks,
  replaceMethods,
  SINCE,
  setUpClock,
  startSchedule,
  type TestOptions,
  TICKS,
  timeAt,
  waitForTick,
} from '../../../../harness/sdk/events/schedule-support.ts';
import { range } from '../../../../harness/support/range.ts';
import { EventLog } from '../../../../src/events.ts';

const findNextHour = (after: Date | number) =>
  new Date((Math.floor(+after / HOUR_MS) + 1) * HOUR_MS);
const tickUntil = (time: string) => (after: Date) =>
  after < new Date(timeAt(time)) ? findNextHour(after) : null;
const COPIED_TAGS = { tags: ['schedule:s', `at:${timeAt('01:00')}`] };

function watch(t: TestContext, log: Parameters<typeof startSchedule>[1], options: TestOptions) {
  const warnings: string[] = [];
  const onWarning = (text: string) => warnings.push(text);
  return { warnings, ...startSchedule(t, log, { ...options, onWarning }) };
}

it('rejects with a TypeError without since, before any request', async (t) => {
  const { client, seen } = await fakeNode(t, () => {});
  const options = { everyMs: HOUR_MS, signal: AbortSignal.abort() };
  // @ts-expect-error since is required
  const running = new EventLog(client, TICKS).schedule('s', options, buildTick);
  await assert.rejects(running, /^TypeError: schedule\(\) needs the option since/);
  assert.deepEqual(seen, []);
});

for (const [fault, health] of Object.entries({
  'is missing': undefined,
  throws: () => assert.fail('not mocked'),
})) {
  it(`appends its tick to a trimmed log if health ${fault}`, async (t) => {
    const { log, setClock } = await setUpClock(t, timeAt('01:30'));
    await log.trim((await log.append(['trimmed', 'kept'])).seq + 1);
    setClock(timeAt('02:00'));
    watch(t, replaceMethods(log, { health: health as never }), { ...HOURLY, missed: 'all' });
    assert.deepEqual(await waitForTick(log, timeAt('02:00')), [timeAt('02:00')]);
  });
}

it('warns at the start if next ignores its argument, and uses up no iterator', async (t) => {
  const { log } = await setUpClock(t, timeAt('09:00'));
  await appendTick(log, timeAt('00:00'));
  const ticks = ['01:00', '02:00'].map((time) => new Date(timeAt(time)));
  const { warnings } = watch(t, log, { next: () => ticks.shift() ?? null, missed: 'all' });
  assert.match(warnings.join(), /^next ignores its argument/);
  assert.deepEqual(
    await waitForTick(log, timeAt('02:00')),
    ['00:00', '01:00', '02:00'].map(timeAt),
  );
});

it('does not warn about a next that gets its argument without a plain parameter', async (t) => {
  const { log } = await setUpClock(t);
  const forward = (...args: [Date]) => findNextHour(...args);
  const compiled = new Function('f', 'return function () { return f(arguments[0]); }')(forward);
  for (const next of [
    forward,
    forward.bind(null),
    compiled,
    (after = new Date()) => forward(after),
  ])
    assert.deepEqual(watch(t, log, { next }).warnings, []);
});

it('warns once if next has a parameter, but reads the clock', async (t) => {
  const { log, setClock } = await setUpClock(t);
  const { settle, warnings } = watch(t, log, { next: (_after) => findNextHour(Date.now()) });
  for (const time of ['00:30', '01:00', '02:00']) {
    setClock(timeAt(time));
    await settle();
  }
  assert.equal(warnings.length, 1);
  assert.match(warnings.join(), /^next has returned different ticks/);
});

it('warns once while the newest tick is in the future, and continues after it', async (t) => {
  const { log, setClock } = await setUpClock(t, timeAt('00:59'));
  await appendTick(log, timeAt('01:00'));
  const { settle, warnings } = watch(t, log, HOURLY);
  await settle();
  await appendTick(log, timeAt('09:00'));
  await settle();
  assert.equal(warnings.length, 1);
  assert.match(warnings.join(), /until after 2020-01-01T09:00:00.000Z.* a new name/);
  setClock(timeAt('10:00'));
  await waitForTick(log, timeAt('10:00'));
});

it("repeats no tick after late results that copy a tick's tags", async (t) => {
  const { log } = await setUpClock(t, timeAt('09:00'));
  const events = new EventLog(log, TICKS);
  await appendTick(log, timeAt('01:00'));
  await events.schedule('s', { next: tickUntil('03:00'), since: SINCE, missed: 'all' }, buildTick);
  await log.append(range(1, 20).map(String), COPIED_TAGS);
  let builds = 0;
  // The tick of 02:00 is an exact duplicate, and that of 03:00 differs.
  await events.schedule('s', { next: tickUntil('04:00'), since: SINCE, missed: 'all' }, (at) => {
    assert(++builds <= 3, 'each tick is attempted once');
    return builds === 1 ? buildTick(at) : { ...buildTick(at), own: ['changed'] };
  });
  assert.deepEqual(await listTicks(log), ['01:00', '02:00', '03:00', '04:00'].map(timeAt));
});

it('repeats no tick of 0.6.0, which has a random key, after a late result', async (t) => {
  const { log } = await setUpClock(t, timeAt('02:30'));
  await appendTick(log, timeAt('02:00'));
  await log.append('result', COPIED_TAGS);
  await startSchedule(t, log, HOURLY).settle();
  assert.deepEqual(await listTicks(log), [timeAt('02:00')]);
});

it('derives a stable key from any name, also of 246 bytes or outside ASCII', async (t) => {
  const { log } = await setUpClock(t, timeAt('09:00'));
  const { mock } = t.mock.method(log, 'append');
  const options = { next: tickUntil('01:00'), since: SINCE };
  for (const name of ['a', 'a'.repeat(246), `${'a'.repeat(245)}b`, 'é'.repeat(123)])
    await new EventLog(log, TICKS).schedule(name, options, buildTick);
  assert.equal((await log.read()).length, 4);
  assert.equal(mock.calls[0]?.arguments[1]?.key, `schedule:af63dc4c8601ec8c:${timeAt('01:00')}`);
});
