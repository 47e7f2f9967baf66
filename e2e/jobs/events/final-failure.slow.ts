/** The option `onFinalFailure` of `events.work`, in a worker that does not crash. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { it } from 'node:test';
import * as openTelemetry from '@opentelemetry/api';
import { gate, mockPauses } from '../../../harness/sdk/client/consume/support.ts';
import { listAncestors, recordSpans } from '../../../harness/sdk/events/spans.ts';
import { drain, MAILED, PAID, PLACED } from '../../../harness/sdk/events/support.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { PermanentError, Snooze } from '../../../src/client.ts';
import { InvalidEventError } from '../../../src/events.ts';
import {
  decline,
  FAILED,
  type Failed,
  type Handlers,
  QUEUE,
  setUpJob,
  UNREPORTED,
} from './final-failure-support.ts';

const HOUR_MS = 3_600_000;
const hang = () => new Promise(() => {});

it('calls onFinalFailure with the error of the last attempt, and continues with the key', async (t) => {
  const { events, work, failed, errors, listResults, listDead } = await setUpJob(t);
  await events.append(PLACED);
  await work({
    paid({ attempt, emit }) {
      emit(MAILED);
      // A further backoff would outlast the test.
      throw Object.assign(new Error(`attempt ${attempt}`), { retryMs: (attempt - 1) * HOUR_MS });
    },
    placed: ({ emit }) => emit({ type: 'mailed', order: 'next' }),
  });
  assert.deepEqual(errors.map(String), ['Error: attempt 1', 'Error: attempt 2']);
  assert.deepEqual(
    failed.map(({ seq, attempt, event }) => [seq, attempt, event]),
    [[1, 2, PAID]],
  );
  assert.equal(failed[0]?.error, errors[1]);
  assert.deepEqual(await listResults(), [FAILED, { type: 'mailed', order: 'next' }]);
  assert.deepEqual(await listDead(), []);
});

it('calls onFinalFailure at the first PermanentError, also as a cause or from emit', async (t) => {
  const { events, work, failed, errors } = await setUpJob(t);
  await events.append([PAID, PAID, PAID]);
  const permanent = new PermanentError('no such card');
  const wrapped = new Error('rolled back', { cause: permanent });
  await work({
    paid({ seq, emit }) {
      if (seq === 1) throw permanent;
      if (seq === 2) throw wrapped;
      emit((seq === 3 ? { type: 'unknown' } : { type: 'placed' }) as never);
    },
  });
  assert.deepEqual(
    failed.map(({ attempt, error }) => [attempt, error]),
    errors.map((error) => [1, error]),
  );
  assert.deepEqual(errors.slice(0, 2), [permanent, wrapped]);
  assert.deepEqual(
    errors.slice(2).map((error) => error instanceof InvalidEventError),
    [true, true],
  );
});

it('wraps a thrown value that is no error', async (t) => {
  const { events, work, failed } = await setUpJob(t);
  await events.append([PAID, PAID]);
  const values = ['declined', undefined, { status: 402 }];
  await work({ paid: ({ seq }) => Promise.reject(values[seq - 1]) });
  assert.deepEqual(
    failed.map(({ error }) => [error instanceof Error, error.message, error.cause]),
    [
      [true, 'declined', 'declined'],
      [true, 'undefined', undefined],
      [true, '{"status":402}', values[2]],
    ],
  );
});

it('passes the error of a result that the last attempt could not append', async (t) => {
  const { work, failed, errors, listResults } = await setUpJob(t);
  await work({ paid: ({ emit }) => emit(Array.from({ length: 20_000 }, () => MAILED)) });
  assert.deepEqual([errors.length, failed.length], [2, 1]);
  assert.equal(failed[0]?.error, errors[1]);
  assert.deepEqual(await listResults(), [FAILED]);
});

it('passes an event that the handler has not changed', async (t) => {
  const { work, failed } = await setUpJob(t);
  await work({
    paid({ event }) {
      Object.assign(event, { order: 'changed' });
      decline();
    },
  });
  assert.deepEqual(failed[0]?.event, PAID);
});

it('passes the TimeoutError with a new signal, and ignores the late handler', async (t) => {
  const { work, failed, errors, listResults } = await setUpJob(t);
  const resumed = gate();
  let late: unknown;
  const paid: Handlers['paid'] = async ({ emit }) => {
    emit(MAILED);
    await resumed.opened;
    try {
      emit(MAILED);
    } catch (error) {
      late = error;
    }
  };
  const onFinalFailure = async ({ emit }: Failed) => {
    resumed.open();
    await waitFor('the late emit', () => late !== undefined);
    emit(FAILED);
  };
  await work({ paid }, { maxAttempts: 1, handlerTimeoutMs: 1000, onFinalFailure });
  assert.deepEqual(
    failed.map(({ error, signal }) => [error.name, signal.aborted]),
    [['TimeoutError', false]],
  );
  assert.equal(errors.length, 1);
  assert.match(String(late), /had ended or timed out/);
  assert.deepEqual(await listResults(), [FAILED]);
});

it('makes a dead letter with both errors if onFinalFailure throws, however long they are', async (t) => {
  const { work, errors, warnings, listDead, listResults } = await setUpJob(t);
  const onFinalFailure = ({ emit }: Failed) => {
    emit(FAILED);
    throw new Error('database down'.padEnd(2000, '.'));
  };
  const paid = () => Promise.reject(new Error('declined'.padEnd(2000, '.')));
  await work({ paid }, { onFinalFailure });
  const both = /declined\.+; then onFinalFailure failed: database down\.+$/;
  assert.match((await listDead()).join(), new RegExp(`^2: ${both.source}`));
  assert.match(warnings.join(), new RegExp(`^message 1 is a dead letter: ${both.source}`));
  assert.deepEqual([errors.length, await listResults()], [2, []]);
});

it('times out a hung onFinalFailure, and frees its slot', async (t) => {
  const { log, start, failed, listDead } = await setUpJob(t);
  await log.append(JSON.stringify(MAILED), { tags: ['mailed'] });
  const stop = new AbortController();
  const options = { tags: [['paid'], ['mailed']], maxAttempts: 1, handlerTimeoutMs: 100 };
  await start(
    { paid: hang, mailed: () => stop.abort() },
    { ...options, onFinalFailure: hang, signal: stop.signal },
  );
  assert.deepEqual(await listDead(), [
    '1: the handler timed out after 100 ms; then onFinalFailure failed: the call timed out after 100 ms',
  ]);
  assert.equal(failed[0]?.signal.reason.name, 'TimeoutError');
  assert.throws(() => failed[0]?.emit(FAILED), /had ended or timed out/);
});

it('gives a retried dead letter all its attempts, and onFinalFailure again', async (t) => {
  const { log, work, errors, listFailed, listResults } = await setUpJob(t);
  await work({ paid: decline }, { onFinalFailure: decline });
  assert.equal(await log.retryDeadLetters('jobs'), 1);
  await work({ paid: decline });
  assert.deepEqual([errors.length, listFailed()], [4, ['2: declined', '2: declined']]);
  assert.deepEqual(await listResults(), [FAILED]);
});

it('extends the delivery during onFinalFailure, and a stop waits for it', async (t) => {
  const { log, start, failed, listResults } = await setUpJob(t);
  const stop = new AbortController();
  const onFinalFailure = async ({ emit }: Failed) => {
    stop.abort();
    const until = performance.now() + 2500;
    await waitFor('the end of two ack timeouts', () => performance.now() > until);
    assert.equal((await log.consumer('jobs')).inFlight, 1);
    emit(FAILED);
  };
  await start({ paid: decline }, { ackTimeoutMs: 1200, onFinalFailure, signal: stop.signal });
  assert.deepEqual([failed.length, await listResults()], [1, [FAILED]]);
  assert.equal((await log.consumer('jobs')).acked, 1);
});

it('aborts the signal of an onFinalFailure that blocks a stop for 5 s, and makes no dead letter', async (t) => {
  const pause = mockPauses(t);
  const { start, work, errors, listResults } = await setUpJob(t);
  const stop = new AbortController();
  const onFinalFailure = async ({ signal }: Failed) => {
    stop.abort();
    pause(5000);
    await once(signal, 'abort');
    signal.throwIfAborted();
  };
  await start({ paid: decline }, { onFinalFailure, signal: stop.signal });
  await work({ paid: decline });
  assert.deepEqual([errors.length, await listResults()], [2, [FAILED]]);
});

it('does not call onFinalFailure for a Snooze or a stop in the last attempt', async (t) => {
  const { start, work, failed, errors } = await setUpJob(t);
  const stop = new AbortController();
  const attempts: number[] = [];
  const paid: Handlers['paid'] = ({ attempt }) => {
    const runs = attempts.push(attempt);
    if (runs === 1) throw new Snooze(0);
    if (runs > 2) return;
    stop.abort();
    stop.signal.throwIfAborted();
  };
  await start({ paid }, { maxAttempts: 1, signal: stop.signal });
  await work({ paid }, { maxAttempts: 1 });
  assert.deepEqual([attempts, failed, errors], [[1, 1, 1], [], []]);
});

it('repeats only onFinalFailure after its Snooze, with the same error', async (t) => {
  const { work, failed, errors, listFailed, listResults } = await setUpJob(t);
  const onFinalFailure = ({ emit }: Failed) => {
    emit(FAILED);
    if (failed.length < 4) throw new Snooze(1);
  };
  await work({ paid: decline }, { onFinalFailure });
  assert.deepEqual(listFailed(), Array(4).fill('2: declined'));
  assert.deepEqual([errors.length, await listResults()], [2, [FAILED]]);
});

it('waits for the Snooze of onFinalFailure', async (t) => {
  const { log, start } = await setUpJob(t);
  const stop = new AbortController();
  const onFinalFailure = () => {
    stop.abort();
    throw new Snooze(HOUR_MS);
  };
  await start({ paid: decline }, { onFinalFailure, signal: stop.signal });
  const [pending] = await log.pendingMessages('jobs');
  assert.equal(pending?.state, 'retrying');
  assert.match(pending.error ?? '', /^declined; at /);
});

it('repeats the handler if onFinalFailure snoozes after an early PermanentError', async (t) => {
  const { work, failed, errors, listFailed } = await setUpJob(t);
  const onFinalFailure = () => {
    if (failed.length === 1) throw new Snooze(1);
  };
  await work({ paid: () => Promise.reject(new PermanentError('no')) }, { onFinalFailure });
  assert.deepEqual([errors.length, listFailed()], [2, ['1: no', '1: no']]);
});

it('leaves an onFinalFailure that stops have interrupted to the next worker', async (t) => {
  const { start, work, errors, listFailed, listResults } = await setUpJob(t);
  for (let stops = 0; stops < 3; stops += 1) {
    const stop = new AbortController();
    const onFinalFailure = () => {
      stop.abort();
      stop.signal.throwIfAborted();
    };
    await start({ paid: decline }, { onFinalFailure, signal: stop.signal });
  }
  await work({ paid: decline });
  assert.deepEqual(listFailed(), ['2: declined', ...Array(3).fill(`2: ${UNREPORTED}`)]);
  assert.deepEqual([errors.length, await listResults()], [2, [FAILED]]);
});

it('does not call onFinalFailure for a delivery that a replay has superseded', async (t) => {
  const { log, work, failed, listResults } = await setUpJob(t);
  const paid: Handlers['paid'] = async ({ replayed, signal, emit }) => {
    if (replayed) return emit(MAILED);
    await Promise.all([once(signal, 'abort'), log.replayConsumer('jobs', { from: 1 })]);
    decline();
  };
  await work({ paid }, { maxAttempts: 1, ackTimeoutMs: 1500 });
  assert.deepEqual([failed, await listResults()], [[], [MAILED]]);
});

it('makes the usual dead letters of an invalid event and of a message that is no event', async (t) => {
  const { log, work, failed, listDead } = await setUpJob(t);
  await log.append(['{"type":"placed"}', 'text'], { tags: ['order:o1'] });
  await work({ paid() {}, placed() {} }, { orderBy: undefined });
  const dead = await listDead();
  assert.match(dead[0] ?? '', /^2: the event 'placed' at seq 2 [^;]*order, cents; at /);
  assert.match(dead[1] ?? '', /^1: the event at seq 3 is not JSON/);
  assert.deepEqual(failed, []);
});

it('makes the usual dead letter of a job without a handler', async (t) => {
  const { log, start, failed, warnings, listDead } = await setUpJob(t);
  const stop = new AbortController();
  const worker = start({}, { signal: stop.signal });
  await waitFor('the first snooze', () => warnings.length > 0);
  const now = Date.now;
  t.mock.method(Date, 'now', () => now() + HOUR_MS);
  await waitFor('a dead letter', async () => (await log.consumer('jobs')).dead === 1);
  stop.abort();
  await worker;
  assert.match((await listDead()).join(), /^2: this worker has no handler for 'paid'/);
  assert.deepEqual(failed, []);
});

for (const [maxAttempts, runs] of [
  [1, 1],
  [undefined, 5],
] as const)
  it(`calls onFinalFailure after attempt ${runs} with maxAttempts: ${maxAttempts}, and allows one delivery more`, async (t) => {
    const { log, work, errors, listFailed } = await setUpJob(t);
    await work({ paid: decline }, { maxAttempts });
    assert.deepEqual([errors.length, listFailed()], [runs, [`${runs}: declined`]]);
    assert.equal((await log.consumer('jobs')).maxAttempts, runs + 1);
  });

it('accepts the largest maxAttempts', async (t) => {
  const { log, work } = await setUpJob(t);
  await work({ paid() {} }, { maxAttempts: 1_000_000 });
  assert.equal((await log.consumer('jobs')).maxAttempts, 1_000_000);
});

it('rejects an invalid maxAttempts or onFinalFailure before any request', async (t) => {
  const { log, events } = await setUpJob(t);
  const range = 'maxAttempts must be an integer from 1 to 1000000; got';
  const noFunction = 'onFinalFailure must be a function, and no generator';
  const cases: [object, string][] = [
    [{ maxAttempts: 0 }, `${range} 0`],
    [{ maxAttempts: 1.5 }, `${range} 1.5`],
    [{ maxAttempts: '3' }, `${range} '3'`],
    [{ maxAttempts: 1_000_001 }, `${range} 1000001`],
    [{ onFinalFailure: null }, noFunction],
    [{ onFinalFailure: {} }, noFunction],
    [{ *onFinalFailure() {} }, noFunction],
  ];
  for (const [options, message] of cases) {
    const worker = events.work('jobs', { ...QUEUE, onFinalFailure() {}, ...options }, {});
    await assert.rejects(worker, { name: 'TypeError', message });
  }
  assert.deepEqual(await log.consumers(), []);
});

it('treats onFinalFailure: undefined as omitted', async (t) => {
  const { log, events, listDead } = await setUpJob(t);
  const options = { ...QUEUE, onError() {}, onFinalFailure: undefined };
  await drain(log, (signal) => events.work('jobs', { ...options, signal }, { paid: decline }));
  assert.match((await listDead()).join(), /^2: declined; at /);
  assert.equal((await log.consumer('jobs')).maxAttempts, 2);
});

it('runs onFinalFailure in a span of its own, which its events continue', async (t) => {
  const listSpans = recordSpans(t);
  const { work } = await setUpJob(t, { openTelemetry });
  await work({ paid: decline }, { maxAttempts: 1 });
  const spans = listSpans();
  const { ERROR, UNSET } = openTelemetry.SpanStatusCode;
  assert.deepEqual(
    spans.slice(1).map((span) => [listAncestors(spans, span).join(' > '), span.status.code]),
    [
      ['send paid > process paid', ERROR],
      ['send paid > process paid > create mailed', UNSET],
      ['send paid > process paid', UNSET],
    ],
  );
});
