/** `events.schedule` with `since`. The node's retention runs in real time, so most tests trim by hand. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { startNodes } from '../../../../harness/sdk/client/layouts.ts';
import { clientOf } from '../../../../harness/sdk/client/support.ts';
import {
  appendTick,
  HOUR_MS,
  HOURLY,
  listTicks,
  replaceMethods,
  runSchedule,
  startSchedule,
  stopClock,
  type TestOptions,
  timeAt,
  waitForTick,
} from '../../../../harness/sdk/events/schedule-support.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import { NoAnswerError } from '../../../../src/client.ts';

const since = new Date(timeAt('00:00'));

async function setUp(
  t: TestContext,
  env: Record<string, number | string> = { RETAIN_MS: HOUR_MS / 2 },
) {
  const setClock = stopClock(t, timeAt('00:00'));
  const log = clientOf((await startNodes(t, env)).nodes, { signal: t.signal });
  const warnings: string[] = [];
  const onWarning = (text: string) => warnings.push(text);
  const startAt = (time: string, options: TestOptions = {}, client = replaceMethods(log, {})) => {
    setClock(timeAt(time));
    return startSchedule(t, client, { ...HOURLY, since, missed: 'all', onWarning, ...options });
  };
  /** Leaves one message, which has this time. */
  const trimUntil = async (time: string) => {
    setClock(time);
    await log.trim((await log.append(['trimmed', 'kept'])).seq + 1);
  };
  /** Runs a copy at 09:00 that has only these ticks, until it has appended or skipped each. */
  const catchUp = (ticks: readonly string[], client = replaceMethods(log, {})) => {
    setClock(timeAt('09:00'));
    const next = (after: Date) => ticks.map((at) => new Date(at)).find((at) => at > after) ?? null;
    return runSchedule(client, { next, since, missed: 'all', onWarning, signal: t.signal });
  };
  return { log, setClock, warnings, startAt, catchUp, trimUntil };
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
  const { log, startAt, trimUntil, warnings } = await setUp(t, {
    RETAIN_MESSAGES: 5,
    RETAIN_MS: 0,
  });
  await trimUntil(timeAt('04:31'));
  startAt('05:01');
  assert.deepEqual([await waitForTick(log, timeAt('05:00')), warnings], [[timeAt('05:00')], []]);
});

for (const [limit, value] of Object.entries({ RETAIN_MESSAGES: 5000, RETAIN_BYTES: '5KB' }))
  it(`appends a missed tick if ${limit} keeps less than two minutes`, async (t) => {
    const env = { [limit]: value, RETAIN_MS: 0 };
    const { log, setClock, startAt, trimUntil, warnings } = await setUp(t, env);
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

it('skips no tick for clock skew if a trimmed log retains a tick', async (t) => {
  const { log, catchUp, trimUntil, warnings } = await setUp(t);
  await trimUntil(timeAt('01:00'));
  await appendTick(log, timeAt('01:00'));
  const ticks = [timeAt('01:00'), '2020-01-01T01:00:01.000Z', timeAt('01:01'), timeAt('01:02')];
  await catchUp(ticks);
  assert.deepEqual([await listTicks(log), warnings], [ticks, []]);
});

for (const [retainMs, skewMs] of [
  [200_000, 50_000],
  [HOUR_MS, 60_000],
] as const) {
  it(`allows for a skew of exactly ${skewMs} ms with RETAIN_MS=${retainMs}`, async (t) => {
    const { log, catchUp, trimUntil } = await setUp(t, { RETAIN_MS: retainMs });
    const trimmedAt = timeAt('08:58');
    await trimUntil(trimmedAt);
    const ticks = [skewMs, skewMs + 1].map((ms) =>
      new Date(Date.parse(trimmedAt) + ms).toISOString(),
    );
    await catchUp(ticks);
    assert.deepEqual(await listTicks(log), ticks.slice(1));
  });
}

it('appends each missed tick once from three copies in a trimmed log', async (t) => {
  const { log, catchUp, trimUntil, warnings } = await setUp(t);
  await trimUntil(timeAt('01:30'));
  const ticks = ['01:00', '02:00', '03:00', '04:00'].map(timeAt);
  await Promise.all([catchUp(ticks), catchUp(ticks), catchUp(ticks)]);
  assert.deepEqual([await listTicks(log), warnings], [ticks.slice(1), []]);
});

it('loses no tick to a conflict with a result that copies the tag', async (t) => {
  const { log, catchUp } = await setUp(t);
  const overtaken = replaceMethods(log, {
    async append(messages, options) {
      if (log.lastWritten === 0) await log.append('result', { tags: ['schedule:s'] });
      return log.append(messages, options);
    },
  });
  await catchUp([timeAt('01:00')], overtaken);
  assert.deepEqual(await listTicks(log), [timeAt('01:00')]);
});

it('does not repeat a tick that is trimmed after its response was lost, and warns', async (t) => {
  const { log, catchUp, warnings } = await setUp(t);
  const losing = replaceMethods(log, {
    async append(messages, options) {
      assert.equal((await log.append(messages, options)).seq, 1);
      await log.trim(2);
      throw new NoAnswerError();
    },
  });
  await catchUp([timeAt('01:00')], losing);
  assert.match(warnings.join(), /to 2020-01-01T01:00:00.000Z are skipped/);
});

it('neither repeats nor skips a tick after a failed read of the oldest message', async (t) => {
  const { log, catchUp, trimUntil } = await setUp(t);
  await trimUntil(timeAt('01:30'));
  const errors = [new NoAnswerError()];
  const failing = replaceMethods(log, {
    readAll(options) {
      if (options?.limit === 1 && errors.length > 0) throw errors.pop();
      return log.readAll(options);
    },
  });
  await catchUp(['01:00', '02:00'].map(timeAt), failing);
  assert.deepEqual([await listTicks(log), errors], [[timeAt('02:00')], []]);
});

it("does not repeat a tick that the node's own retention has removed", async (t) => {
  const { log, catchUp } = await setUp(t, { RETAIN_MS: '1s' });
  await catchUp([timeAt('09:00')]);
  await waitFor('the retention', async () => (await log.read({ last: 0 })).start > 1);
  await catchUp([timeAt('09:00')]);
  assert.equal((await log.read({ last: 0 })).length, 1);
});

it('warns when it skips a tick that is younger than the retention', async (t) => {
  const { log, startAt, trimUntil, warnings } = await setUp(t);
  await trimUntil(timeAt('05:01'));
  await startAt('05:02').settle();
  assert.deepEqual([await listTicks(log), warnings.length], [[], 1]);
  assert.match(warnings.join(), /to 2020-01-01T05:00:00.000Z are skipped/);
});

for (const env of [{ RETAIN_MS: HOUR_MS / 2 }, { RETAIN_BYTES: '1000B', RETAIN_MS: 0 }, {}]) {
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
  log = clientOf((await startNodes(t)).nodes, { signal: t.signal });
  assert.deepEqual(await waitForTick(log, timeAt('01:00')), await listTicks(original));
});

for (const [age, now, warningCount] of [
  ['older', '04:45', 0],
  ['younger', '04:20', 1],
] as const) {
  it(`gives ${warningCount} warnings at a restored log whose trimmed tick is ${age} than the retention`, async (t) => {
    const { log: restored, trimUntil } = await setUp(t);
    await trimUntil(timeAt('04:10'));
    const { log: original, setClock, startAt, warnings } = await setUp(t);
    let log = original;
    const moving = replaceMethods(log, {
      append: (messages, options) => log.append(messages, options),
      readAll: (options) => log.readAll(options),
      read: (options) => log.read(options),
    });
    const schedule = startAt(now, { missed: 'latest' }, moving);
    await waitForTick(original, timeAt('04:00'));
    await schedule.settle();
    log = restored;
    await schedule.settle();
    setClock(timeAt('05:00'));
    assert.deepEqual(await waitForTick(restored, timeAt('05:00')), [timeAt('05:00')]);
    assert.equal(warnings.length, warningCount, warnings.join());
  });
}
