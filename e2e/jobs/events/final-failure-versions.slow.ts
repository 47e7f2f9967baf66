/** `onFinalFailure` beside workers that lack it, and so set another `maxAttempts`, and on the client of 0.7.0. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { missingHistory as skip } from '../../../harness/releases/history.ts';
import { importLibraries } from '../../../harness/releases/libraries.ts';
import { gate } from '../../../harness/sdk/client/consume/support.ts';
import { QUICK } from '../../../harness/sdk/client/support.ts';
import { DEFINITIONS, drain, PAID } from '../../../harness/sdk/events/support.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { Snooze } from '../../../src/client.ts';
import { EventLog } from '../../../src/events.ts';
import {
  decline,
  FAILED,
  type Failed,
  QUEUE,
  setUpJob,
  UNREPORTED,
} from './final-failure-support.ts';

async function setUpVersions(t: TestContext) {
  const { client, events } = await importLibraries('0.7.0');
  assert(events !== undefined);
  const job = await setUpJob(t);
  const log = new client.ReplicatedLogClient({ ...QUICK, nodes: job.log.nodes, signal: t.signal });
  return { ...job, released: { log, events: new events.EventLog(log, DEFINITIONS) } };
}

for (const [order, maxAttempts] of [
  ['before', 3],
  ['after', 2],
] as const)
  it(`shares a queue with a worker of 0.7.0 that has started ${order} it`, { skip }, async (t) => {
    const { log, events, released, start, listFailed, listResults, listDead } =
      await setUpVersions(t);
    const stop = new AbortController();
    const options = { tags: ['paid'], orderBy: undefined, maxInFlight: 2, signal: stop.signal };
    await log.createConsumer('jobs', { ...QUEUE, ...options, maxAttempts: 9 });
    await log.pauseConsumer('jobs');
    // The old worker's only slot stays occupied, so the new worker gets all attempts of the other job.
    const oldStarted = gate();
    const finish = gate();
    const paid = () => {
      oldStarted.open();
      return finish.opened;
    };
    const starts = [
      () => released.events.work('jobs', { ...QUEUE, ...options, onWarning() {} }, { paid }),
      () => start({ paid: () => oldStarted.opened.then(decline) }, options),
    ];
    const workers: Promise<void>[] = [];
    for (const startWorker of order === 'before' ? starts : starts.toReversed()) {
      const before = (await log.consumer('jobs')).maxAttempts;
      workers.push(startWorker());
      await waitFor('its setting', async () => (await log.consumer('jobs')).maxAttempts !== before);
    }
    await events.append(PAID);
    await log.resumeConsumer('jobs');
    await waitFor('the failed job', async () => (await log.consumer('jobs')).acked === 1);
    stop.abort();
    finish.open();
    await Promise.all(workers);

    assert.deepEqual([listFailed(), await listResults()], [['2: declined'], [FAILED]]);
    const info = await log.consumer('jobs');
    assert.deepEqual([info.maxAttempts, info.acked, await listDead()], [maxAttempts, 2, []]);
  });

it('calls onFinalFailure after a worker of 0.7.0 has failed the last attempt', {
  skip,
}, async (t) => {
  const { released, work, errors, listFailed } = await setUpVersions(t);
  const stop = new AbortController();
  const paid = ({ attempt }: { attempt: number }) => {
    if (attempt === 2) stop.abort();
    decline();
  };
  const options = { ...QUEUE, maxAttempts: 3, onError() {}, signal: stop.signal };
  await released.events.work('jobs', options, { paid });
  await work({ paid: decline });
  assert.deepEqual([errors, listFailed()], [[], [`2: ${UNREPORTED}`]]);
});

it('calls onFinalFailure in the extra delivery on a client of 0.7.0', { skip }, async (t) => {
  const { released, listResults } = await setUpVersions(t);
  const events = new EventLog(released.log, DEFINITIONS);
  const paid = t.mock.fn(decline);
  const options = { ...QUEUE, onError() {}, onFinalFailure: ({ emit }: Failed) => emit(FAILED) };
  await drain(released.log, (signal) => events.work('jobs', { ...options, signal }, { paid }));
  assert.deepEqual([paid.mock.callCount(), await listResults()], [2, [FAILED]]);
});

/** Returns a handler that fails after the consumer has been given this `maxAttempts`. */
function declineAfterChange({ log }: Awaited<ReturnType<typeof setUpJob>>, maxAttempts: number) {
  return () => log.createConsumer('jobs', { ...QUEUE, maxAttempts }).then(decline);
}

it('keeps its own maxAttempts if the consumer is given more', async (t) => {
  const job = await setUpJob(t);
  await job.work({ paid: declineAfterChange(job, 10) }, { onFinalFailure: decline });
  assert.deepEqual([job.errors.length, job.listFailed()], [2, ['2: declined']]);
  assert.match((await job.listDead()).join(), /^2: declined; .*onFinalFailure failed: declined/);
});

it('leaves an ordinary dead letter if the consumer is given fewer attempts', async (t) => {
  const job = await setUpJob(t);
  await job.work({ paid: declineAfterChange(job, 1) });
  assert.match((await job.listDead()).join(), /^1: declined; at /);
});

it('leaves an ordinary dead letter if onFinalFailure snoozes without an extra delivery', async (t) => {
  const job = await setUpJob(t);
  const onFinalFailure = () => Promise.reject(new Snooze(0));
  await job.work({ paid: declineAfterChange(job, 2) }, { onFinalFailure });
  assert.match((await job.listDead()).join(), /^2: declined; at /);
});
