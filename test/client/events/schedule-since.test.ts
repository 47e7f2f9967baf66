/** `events.schedule` with `since`. The node's retention runs in real time, so the tests trim by hand. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import type { ScheduleOptions } from '../../../src/events.ts';
import { startMaster } from '../../support/nodes/local.ts';
import { clientOf } from '../support.ts';
import {
  appendTick,
  HOUR_MS,
  HOURLY,
  listTicks,
  replaceMethods,
  startSchedule,
  stopClock,
  timeAt,
  waitForTick,
} from './schedule-support.ts';

const since = new Date(timeAt('00:00'));

async function setUp(t: TestContext, env: Record<string, number> = { RETAIN_MS: HOUR_MS / 2 }) {
  const setClock = stopClock(t, timeAt('00:00'));
  const log = clientOf([await startMaster(t, [], env)], { signal: t.signal });
  const warnings: string[] = [];
  const onWarning = (text: string) => warnings.push(text);
  const startAt = (
    time: string,
    options: ScheduleOptions = {},
    client = replaceMethods(log, {}),
  ) => {
    setClock(timeAt(time));
    return startSchedule(t, client, { ...HOURLY, since, missed: 'all', onWarning, ...options });
  };
  /** Leaves one message, which has this time. */
  const trimUntil = async (time: string) => {
    setClock(time);
    await log.trim((await log.append(['trimmed', 'kept'])).seq + 1);
  };
  return { log, setClock, warnings, startAt, trimUntil };
}

it('appends a missed first tick, and none at or before since', async (t) => {
  const { log, startAt, warnings } = await setUp(t);
  startAt('01:01');
  assert.deepEqual([await waitForTick(log, timeAt('01:00')), warnings], [[timeAt('01:00')], []]);
});

it('appends a missed tick whose predecessor has expired, without a warning', async (t) => {
  const { log, startAt, trimUntil, warnings } = await setUp(t);
  await trimUntil(timeAt('04:31'));
  await startAt('05:01').settle();
  assert.deepEqual([await listTicks(log), warnings], [[timeAt('05:00')], []]);
});

it('gives no warning at a start if a count limit explains the trim', async (t) => {
  const { log, startAt, trimUntil, warnings } = await setUp(t, { RETAIN_MESSAGES: 5 });
  await trimUntil(timeAt('04:31'));
  startAt('05:01');
  assert.deepEqual([await waitForTick(log, timeAt('05:00')), warnings], [[timeAt('05:00')], []]);
});

for (const limit of ['RETAIN_MESSAGES', 'RETAIN_BYTES'])
  it(`appends a missed tick if ${limit} keeps less than two minutes`, async (t) => {
    const { log, setClock, startAt, trimUntil, warnings } = await setUp(t, { [limit]: 5000 });
    await trimUntil('2020-01-01T04:59:30Z');
    await startAt('05:00').settle();
    setClock(timeAt('06:00'));
    const ticks = await waitForTick(log, timeAt('06:00'));
    assert.deepEqual([ticks, warnings], [[timeAt('05:00'), timeAt('06:00')], []]);
  });

it('waits for a future since, although the log has an older tick', async (t) => {
  const { log, setClock, startAt, warnings } = await setUp(t);
  await appendTick(log, timeAt('00:00'));
  await startAt('02:30', { since: new Date(timeAt('04:00')) }).settle();
  setClock(timeAt('05:00'));
  assert.deepEqual(await waitForTick(log, timeAt('05:00')), [timeAt('00:00'), timeAt('05:00')]);
  assert.deepEqual(warnings, []);
});

it('does not repeat a trimmed tick from a clock that was ahead', async (t) => {
  const { log, startAt, trimUntil, warnings } = await setUp(t);
  await appendTick(log, timeAt('01:00'));
  await trimUntil('2020-01-01T00:59:10Z');
  startAt('02:00');
  assert.deepEqual([await waitForTick(log, timeAt('02:00')), warnings], [[timeAt('02:00')], []]);
});

it('warns when it skips a tick that is younger than the retention', async (t) => {
  const { log, startAt, trimUntil, warnings } = await setUp(t);
  await trimUntil(timeAt('05:01'));
  await startAt('05:02').settle();
  assert.deepEqual([await listTicks(log), warnings.length], [[], 1]);
  assert.match(warnings.join(), /to 2020-01-01T05:00:00.000Z are skipped/);
});

for (const env of [{ RETAIN_MS: HOUR_MS / 2 }, { RETAIN_BYTES: 1000 }, {}]) {
  it(`warns and continues in a wholly trimmed log with ${JSON.stringify(env)}`, async (t) => {
    const { log, setClock, startAt, warnings } = await setUp(t, env as Record<string, number>);
    await log.trim((await log.append('trimmed')).seq + 1);
    await startAt('05:01').settle();
    setClock(timeAt('06:00'));
    assert.deepEqual(await waitForTick(log, timeAt('06:00')), [timeAt('06:00')]);
    assert.match(warnings.join(), /to 2020-01-01T05:00:00.000Z are skipped/);
  });
}

it('keeps the phase of a next that only adds an interval across a trim', async (t) => {
  const { log, startAt, trimUntil } = await setUp(t);
  await trimUntil(timeAt('04:31'));
  await startAt('05:01', {
    everyMs: undefined,
    next: (after) => new Date(+after + HOUR_MS),
  }).settle();
  assert.deepEqual(await listTicks(log), [timeAt('05:00')]);
});

it('does not repeat a trimmed tick that a late result has outlived', async (t) => {
  const { log, setClock, startAt } = await setUp(t);
  setClock(timeAt('02:10'));
  await appendTick(log, timeAt('02:00'));
  await log.trim(
    (await log.append('result', { tags: ['schedule:s', `at:${timeAt('01:00')}`] })).seq,
  );
  startAt('03:00');
  assert.deepEqual(await waitForTick(log, timeAt('03:00')), [timeAt('03:00')]);
});

it('appends the ticks again that a restored log without any tick lacks', async (t) => {
  const { log: original, startAt } = await setUp(t);
  let log = original;
  const moving = replaceMethods(log, {
    append: (messages, options) => log.append(messages, options),
    readAll: (options) => log.readAll(options),
    read: (options) => log.read(options),
  });
  await startAt('01:30', {}, moving).settle();
  log = clientOf([await startMaster(t, [])], { signal: t.signal });
  assert.deepEqual(await waitForTick(log, timeAt('01:00')), await listTicks(original));
});
