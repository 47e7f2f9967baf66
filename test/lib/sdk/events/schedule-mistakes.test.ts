/** `events.schedule` with a short retention, a wrong `next`, a wrong clock, and results that copy its tags. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { clientOf } from '../../../../harness/sdk/client/support.ts';
import {
  appendTick,
  buildTick,
  HOUR_MS,
  HOURLY,
  listTicks,
  replaceMethods,
  setUpClock,
  startSchedule,
  stopClock,
  TICKS,
  timeAt,
  waitForTick,
} from '../../../../harness/sdk/events/schedule-support.ts';
import { startMaster } from '../../../../harness/support/nodes/local.ts';
import { range } from '../../../../harness/support/range.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import { EventLog, type ScheduleOptions } from '../../../../src/events.ts';

const findNextHour = (after: Date | number) =>
  new Date((Math.floor(+after / HOUR_MS) + 1) * HOUR_MS);
const tickUntil = (time: string) => (after: Date) =>
  after < new Date(timeAt(time)) ? findNextHour(after) : null;
const COPIED_TAGS = { tags: ['schedule:s', `at:${timeAt('01:00')}`] };

function watch(t: TestContext, log: Parameters<typeof startSchedule>[1], options: ScheduleOptions) {
  const warnings: string[] = [];
  const onWarning = (text: string) => warnings.push(text);
  return { warnings, ...startSchedule(t, log, { ...options, onWarning }) };
}

it('warns once without since if the interval exceeds RETAIN_MS', async (t) => {
  stopClock(t, timeAt('00:00'));
  const master = clientOf([await startMaster(t, [], { RETAIN_MS: HOUR_MS / 2 })], {
    signal: t.signal,
  });
  const log = replaceMethods(master, {
    nodes: ['secondary', 'master'],
    health: async (node) =>
      node === 'master' ? master.health() : ({ role: 'secondary' } as never),
  });
  const safe = [{ everyMs: HOUR_MS / 4 }, { ...HOURLY, since: new Date(timeAt('00:00')) }];
  const copies = [...safe, HOURLY, { next: findNextHour }].map((options) => watch(t, log, options));
  for (const { warnings } of copies.slice(safe.length))
    assert.match(await waitFor('a warning', () => warnings[0]), /exceeds RETAIN_MS .* since/);
  await Promise.all(copies.map((copy) => copy.settle()));
  assert.deepEqual(
    copies.map(({ warnings }) => warnings.length),
    [0, 0, 1, 1],
  );
});

for (const [fault, health] of Object.entries({
  'is missing': undefined,
  throws: () => assert.fail('not mocked'),
  'never responds': () => new Promise(() => {}),
})) {
  it(`appends its tick without a warning if health ${fault}`, async (t) => {
    const { log, setClock } = await setUpClock(t);
    const { settle, warnings } = watch(t, replaceMethods(log, { health: health as never }), HOURLY);
    await settle();
    setClock(timeAt('01:00'));
    assert.deepEqual([await waitForTick(log, timeAt('01:00')), warnings], [[timeAt('01:00')], []]);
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
  await events.schedule('s', { next: tickUntil('03:00'), missed: 'all' }, buildTick);
  await log.append(range(1, 20).map(String), COPIED_TAGS);
  let builds = 0;
  // The tick of 02:00 is an exact duplicate, and that of 03:00 differs.
  await events.schedule('s', { next: tickUntil('04:00'), missed: 'all' }, (at) => {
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
  const options = { next: tickUntil('01:00'), since: new Date(timeAt('00:00')) };
  for (const name of ['a', 'a'.repeat(246), `${'a'.repeat(245)}b`, 'é'.repeat(123)])
    await new EventLog(log, TICKS).schedule(name, options, buildTick);
  assert.equal((await log.read()).length, 4);
  assert.equal(mock.calls[0]?.arguments[1]?.key, `schedule:af63dc4c8601ec8c:${timeAt('01:00')}`);
});
