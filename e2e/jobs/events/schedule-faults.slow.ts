/** `events.schedule` through outages, trims, restores and rejections. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { clientOf } from '../../../harness/sdk/client/support.ts';
import {
  appendTick,
  buildTick,
  HOURLY,
  listTicks,
  replaceMethods,
  runSchedule,
  setUpClock,
  startSchedule,
  stopClock,
  TICKS,
  timeAt,
  waitForTick,
} from '../../../harness/sdk/events/schedule-support.ts';
import { newDiskCluster, startMaster } from '../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { NoAnswerError, ProblemError, type ReplicatedLogClient } from '../../../src/client.ts';
import { EventLog } from '../../../src/events.ts';

it('warns once during an outage, and then appends only the latest tick', async (t) => {
  const setClock = stopClock(t, timeAt('00:30'));
  const cluster = newDiskCluster(t);
  const log = clientOf([await cluster.startRecovered()], { signal: t.signal });
  await appendTick(log, timeAt('00:00'));
  const warnings: string[] = [];
  const impatient = replaceMethods(log, {
    read: (options) => log.read({ ...options, waitMs: 0 }),
    readAll: (options) => log.readAll({ ...options, waitMs: 0 }),
  });
  const onWarning = (text: string) => warnings.push(text);
  const schedule = startSchedule(t, impatient, { ...HOURLY, onWarning });
  await cluster.node('master').kill();
  for (const time of ['01:00', '02:00', '03:00']) {
    setClock(timeAt(time));
    await schedule.settle();
  }
  await cluster.startRecovered();
  assert.deepEqual(await waitForTick(log, timeAt('03:00')), [timeAt('00:00'), timeAt('03:00')]);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] as string, /the schedule retries: .*127\.0\.0\.1/);
});

it('warns about a full log, and appends the tick after a trim', async (t) => {
  const setClock = stopClock(t, timeAt('00:30'));
  const log = clientOf([await startMaster(t, [], { MAX_LOG_BYTES: 2000 })], { signal: t.signal });
  await assert.rejects(async () => {
    for (;;) await log.append('x'.repeat(50));
  }, /log-full/);
  const warnings: string[] = [];
  startSchedule(t, log, { ...HOURLY, onWarning: (text) => warnings.push(text) });
  setClock(timeAt('01:00'));
  assert.match(await waitFor('a warning', () => warnings[0]), /507 log-full/);
  await log.trim(log.lastWritten);
  assert.deepEqual(await waitForTick(log, timeAt('01:00')), [timeAt('01:00')]);
});

it('rejects with 401 without a token', async (t) => {
  const log = clientOf([await startMaster(t, [], { API_TOKEN: 'a-token-of-16-bytes' })]);
  await assert.rejects(new EventLog(log, TICKS).schedule('s', HOURLY, buildTick), { status: 401 });
});

it('retries an append after a temporary error, and rejects with a permanent one', async (t) => {
  const { log } = await setUpClock(t, timeAt('01:00'));
  await appendTick(log, timeAt('00:00'));
  const problems = [408, 421, 429, 502, 403].map((status) => new ProblemError(status, '', ''));
  const errors = [new NoAnswerError(), ...problems];
  const failing = replaceMethods(log, { append: () => Promise.reject(errors.shift()) });
  const options = { ...HOURLY, signal: t.signal, onWarning() {} };
  await assert.rejects(runSchedule(failing, options), { status: 403 });
});

it('appends each tick once although the response to each append is lost', async (t) => {
  const { log } = await setUpClock(t, timeAt('02:00'));
  await appendTick(log, timeAt('00:00'));
  const losing = replaceMethods(log, {
    append: (messages, options) =>
      log.append(messages, options).then(() => Promise.reject(new NoAnswerError())),
  });
  startSchedule(t, losing, { ...HOURLY, missed: 'all', onWarning() {} });
  assert.deepEqual(
    await waitForTick(log, timeAt('02:00')),
    ['00:00', '01:00', '02:00'].map(timeAt),
  );
});

it('appends a tick although a message from during its wait is trimmed just before the tick', async (t) => {
  const { log, setClock } = await setUpClock(t, '2020-01-01T00:59:57Z');
  const at = new Date(timeAt('01:00'));
  const advanceClock = async (ms: number) => {
    setClock(new Date(Date.now() + ms).toISOString());
    if (Date.now() < +at) await log.append('other');
    else await log.trim(log.lastWritten + 1);
  };
  await runSchedule(log, {
    next: (after) => (after < at ? at : null),
    signal: t.signal,
    startTimer(ms, run) {
      void advanceClock(ms).finally(run);
      return () => {};
    },
  });
  assert.deepEqual(await listTicks(log), [timeAt('01:00')]);
});

it('appends a first tick to a trimmed log', async (t) => {
  const { log, setClock } = await setUpClock(t);
  await log.append(['a', 'b', 'c']);
  await log.trim(3);
  startSchedule(t, log, HOURLY);
  setClock(timeAt('01:00'));
  assert.deepEqual(await waitForTick(log, timeAt('01:00')), [timeAt('01:00')]);
});

it('continues on time, and repeats no tick, when each tick is trimmed', async (t) => {
  const { log, setClock } = await setUpClock(t);
  const schedule = startSchedule(t, log, { ...HOURLY, missed: 'all' });
  for (const at of [timeAt('01:00'), timeAt('02:00')]) {
    setClock(at);
    assert.deepEqual(await waitForTick(log, at), [at]);
    await log.trim((await log.append('other')).seq);
    await schedule.settle();
    assert.deepEqual(await listTicks(log), []);
  }
});

it('appends the tick whose predecessor is trimmed just before the append', async (t) => {
  const { log, setClock } = await setUpClock(t);
  await appendTick(log, timeAt('00:00'));
  await log.append(['a', 'b']);
  const trimming = replaceMethods(log, {
    append: (messages, options) => log.trim(3).then(() => log.append(messages, options)),
  });
  startSchedule(t, trimming, HOURLY);
  setClock(timeAt('01:00'));
  assert.deepEqual(await waitForTick(log, timeAt('01:00')), [timeAt('01:00')]);
});

/** A client whose reads wait while `freeze` runs, as in a process that is frozen. */
function createFreezable(log: ReplicatedLogClient) {
  let thawed: Promise<unknown> = Promise.resolve();
  let onFrozen = () => {};
  const client = replaceMethods(log, {
    async read(options) {
      onFrozen();
      await thawed;
      return log.read(options);
    },
  });
  const freeze = (meanwhile: () => Promise<unknown>) => {
    thawed = new Promise<void>((resolve) => {
      onFrozen = resolve;
    }).then(meanwhile);
    return thawed;
  };
  return { client, freeze };
}

it('does not repeat a tick that another copy has appended, and that is trimmed, and warns', async (t) => {
  const { log, setClock } = await setUpClock(t);
  const { client, freeze } = createFreezable(log);
  const warnings: string[] = [];
  const schedule = startSchedule(t, client, {
    ...HOURLY,
    onWarning: (text) => warnings.push(text),
  });
  await schedule.settle();
  await freeze(async () => {
    setClock(timeAt('01:00'));
    await log.trim((await appendTick(log, timeAt('01:00'))).seq + 1);
  });
  await schedule.settle();
  setClock(timeAt('02:00'));
  assert.deepEqual(await waitForTick(log, timeAt('02:00')), [timeAt('02:00')]);
  assert.match(warnings.join(), /^the ticks from 2020-01-01T01:00:00.000Z to \S+ are skipped/);
});

it('does not repeat a tick that is appended and trimmed while build runs', async (t) => {
  const { log, setClock } = await setUpClock(t);
  let isBuilt = false;
  const schedule = startSchedule(t, log, { ...HOURLY, onWarning() {} }, async (at) => {
    await log.trim((await appendTick(log, at.toISOString())).seq + 1);
    isBuilt = true;
    return buildTick(at);
  });
  setClock(timeAt('01:00'));
  await waitFor('a tick', () => isBuilt);
  await schedule.settle();
  assert.deepEqual([await listTicks(log), (await log.read()).length], [[], 1]);
});

it('appends the missed ticks that are later than the oldest retained message', async (t) => {
  const { log, setClock } = await setUpClock(t);
  const { client, freeze } = createFreezable(log);
  await startSchedule(t, client, { ...HOURLY, missed: 'all', onWarning() {} }).settle();
  await freeze(async () => {
    setClock(timeAt('01:30'));
    await log.append('trimmed');
    await log.trim((await log.append('kept')).seq);
    setClock(timeAt('03:30'));
  });
  assert.deepEqual(await waitForTick(log, timeAt('03:00')), [timeAt('02:00'), timeAt('03:00')]);
});

it('appends all missed ticks if only messages that it has seen are trimmed', async (t) => {
  const { log, setClock } = await setUpClock(t);
  await appendTick(log, timeAt('00:00'));
  const schedule = startSchedule(t, log, { ...HOURLY, missed: 'all' });
  await schedule.settle();
  await log.trim(2);
  setClock(timeAt('02:30'));
  assert.deepEqual(await waitForTick(log, timeAt('02:00')), [timeAt('01:00'), timeAt('02:00')]);
});

it('appends the ticks again that a shorter restored log lacks', async (t) => {
  const { log: original } = await setUpClock(t, timeAt('02:30'));
  const restored = clientOf([await startMaster(t, [])], { signal: t.signal });
  for (const time of ['00:00', '01:00', '02:00']) await appendTick(original, timeAt(time));
  await appendTick(restored, timeAt('00:00'));
  let log = original;
  const moving = replaceMethods(log, {
    append: (messages, options) => log.append(messages, options),
    readAll: (options) => log.readAll(options),
    read: (options) => log.read(options),
  });
  await startSchedule(t, moving, { ...HOURLY, missed: 'all' }).settle();
  log = restored;
  assert.deepEqual(await waitForTick(log, timeAt('02:00')), await listTicks(original));
});

it('does not repeat a tick that a restored log has before the seq that was read', async (t) => {
  const { log: original } = await setUpClock(t, timeAt('01:00'));
  const restored = clientOf([await startMaster(t, [])], { signal: t.signal });
  await original.append(['a', 'b']);
  await appendTick(original, timeAt('00:00'));
  await appendTick(restored, timeAt('01:00'));
  await restored.append(['a', 'b', 'c']);
  let log = original;
  const moving = replaceMethods(log, {
    append(messages, options) {
      log = restored;
      return log.append(messages, options);
    },
    readAll: (options) => log.readAll(options),
    read: (options) => log.read(options),
  });
  await startSchedule(t, moving, HOURLY).settle();
  assert.equal(log, restored);
  assert.deepEqual(await listTicks(restored), [timeAt('01:00')]);
});
