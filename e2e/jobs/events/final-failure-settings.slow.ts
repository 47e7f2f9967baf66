/** `onFinalFailure` beside workers and calls that set another `maxAttempts`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { gate } from '../../../harness/sdk/client/consume/support.ts';
import { PAID } from '../../../harness/sdk/events/support.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { Snooze } from '../../../src/client.ts';
import { decline, FAILED, QUEUE, setUpJob, UNREPORTED } from './final-failure-support.ts';

for (const [order, maxAttempts] of [
  ['before', 3],
  ['after', 2],
] as const)
  it(`shares a queue with a worker without it that has started ${order} it`, async (t) => {
    const { log, events, start, listFailed, listResults, listDead } = await setUpJob(t);
    const stop = new AbortController();
    const options = { tags: ['paid'], orderBy: undefined, maxInFlight: 2, signal: stop.signal };
    await log.createConsumer('jobs', { ...QUEUE, ...options, maxAttempts: 9 });
    await log.pauseConsumer('jobs');
    // The plain worker's only slot stays occupied, so the other worker gets all attempts of the second job.
    const plainStarted = gate();
    const finish = gate();
    const paid = () => {
      plainStarted.open();
      return finish.opened;
    };
    const starts = [
      () => events.work('jobs', { ...QUEUE, ...options, onWarning() {} }, { paid }),
      () => start({ paid: () => plainStarted.opened.then(decline) }, options),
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

it('calls onFinalFailure after a worker without it has failed the last attempt', async (t) => {
  const { events, work, errors, listFailed } = await setUpJob(t);
  const stop = new AbortController();
  const paid = ({ attempt }: { attempt: number }) => {
    if (attempt === 2) stop.abort();
    decline();
  };
  const options = { ...QUEUE, maxAttempts: 3, onError() {}, signal: stop.signal };
  await events.work('jobs', options, { paid });
  await work({ paid: decline });
  assert.deepEqual([errors, listFailed()], [[], [`2: ${UNREPORTED}`]]);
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
