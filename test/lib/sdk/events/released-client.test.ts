/** Typed events beside the libraries of 0.6.0, which are another bundle with their own classes. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { missingHistory as skip } from '../../../../harness/releases/history.ts';
import { importLibraries } from '../../../../harness/releases/libraries.ts';
import { QUICK } from '../../../../harness/sdk/client/support.ts';
import {
  HOURLY,
  startSchedule,
  stopClock,
  timeAt,
  waitForTick,
} from '../../../../harness/sdk/events/schedule-support.ts';
import {
  DEFINITIONS,
  drain,
  listEvents,
  MAILED,
  PAID,
  setUp,
} from '../../../../harness/sdk/events/support.ts';
import { ReplicatedLogClient, Snooze } from '../../../../src/client.ts';
import { EventLog, InvalidEventError, type Job } from '../../../../src/events.ts';

type PaidJob = Job<typeof DEFINITIONS, 'paid'>;

const QUEUE = { types: ['paid'], retryMs: 1, onError() {} } as const;

async function setUpVersions(t: TestContext) {
  const { client, events } = await importLibraries('0.6.0');
  assert(events !== undefined);
  const current = await setUp(t);
  const log = new client.ReplicatedLogClient({
    ...QUICK,
    nodes: current.log.nodes,
    signal: t.signal,
  });
  assert.notEqual(log.constructor, ReplicatedLogClient);
  return { current, released: { log, events: new events.EventLog(log, DEFINITIONS) } };
}

it('gives a job its signal, its snooze and its result on a client of 0.6.0', {
  skip,
}, async (t) => {
  const { log } = (await setUpVersions(t)).released;
  const events = new EventLog(log, DEFINITIONS);
  await events.append(PAID);
  const runs: string[] = [];
  const paid = ({ attempt, signal, emit }: PaidJob) => {
    if (runs.push(`${attempt} ${signal.aborted}`) === 1) throw new Snooze(0);
    emit(MAILED);
  };
  await drain(log, (signal) => events.work('jobs', { ...QUEUE, signal }, { paid }));
  assert.deepEqual(runs, ['1 false', '1 false']);
  assert.deepEqual(await listEvents(events.readAll()), [PAID, MAILED]);
});

it('runs a schedule on a client of 0.6.0', { skip }, async (t) => {
  const { log } = (await setUpVersions(t)).released;
  const setClock = stopClock(t, timeAt('00:30'));
  const schedule = startSchedule(t, log, HOURLY);
  setClock(timeAt('01:00'));
  assert.deepEqual(await waitForTick(log, timeAt('01:00')), [timeAt('01:00')]);
  await schedule.stop();
});

it('recognizes the InvalidEventError of 0.6.0', { skip }, async (t) => {
  const { events } = (await setUpVersions(t)).released;
  await assert.rejects(events.encode({} as never), InvalidEventError);
});

/** For each job, the results of its first attempt and of its retry. */
const ATTEMPTS = [
  [['a'], ['a']],
  [['b'], ['x']],
  [['c'], ['c', 'x']],
  [['d', 'e'], ['d']],
  [['f', 'g'], ['g']],
  [['h'], []],
];

it('keeps only the first results of a job that is retried by or after a worker of 0.6.0', {
  skip,
}, async (t) => {
  for (const isUpgrade of [true, false]) {
    const { current, released } = await setUpVersions(t);
    const [first, second] = isUpgrade ? [released, current] : [current, released];
    await current.events.append(ATTEMPTS.map(() => PAID));
    const options = { ...QUEUE, concurrency: ATTEMPTS.length, maxAttempts: 2 };
    const stop = new AbortController();
    let runs = 0;
    const paid = ({ seq, attempt, emit }: PaidJob) => {
      for (const order of ATTEMPTS[seq - 1]?.[attempt - 1] ?? []) emit({ type: 'mailed', order });
      if (++runs === ATTEMPTS.length) stop.abort();
    };
    const append = first.log.append.bind(first.log);
    t.mock.method(first.log, 'append', async (...args: Parameters<typeof append>) => {
      await append(...args);
      throw new Error('failed between the result and the ack');
    });
    await first.events.work('jobs', { ...options, signal: stop.signal }, { paid });
    await drain(second.log, (signal) =>
      second.events.work('jobs', { ...options, signal }, { paid }),
    );

    const results = await listEvents(current.events.readAll({ types: ['mailed'] }));
    assert.equal(results.map(({ order }) => order).join(''), 'abcdefgh');
    const { acked } = await current.log.consumer('jobs');
    assert.deepEqual([runs, acked], [2 * ATTEMPTS.length, ATTEMPTS.length]);
  }
});
