/** Delays, snoozes, pauses and resets beside nodes that predate them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { missingHistory } from '../../../../../harness/releases/history.ts';
import { deliver, scriptedNode } from '../../../../../harness/sdk/client/consume/fake-node.ts';
import { startWorker } from '../../../../../harness/sdk/client/consume/support.ts';
import { clientOf, type Handler, rejectWith } from '../../../../../harness/sdk/client/support.ts';
import { OldRelease } from '../../../../../harness/support/nodes/old-release.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { type ConsumerOptions, PermanentError, Snooze } from '../../../../../src/client.ts';

const DAY_MS = 86_400_000;
const OLD_MEMBER = rejectWith(409, 'old-member', { feature: 'delays' });

describe('a worker whose pull gets 409 old-member', () => {
  it('repeats it with ordinary nacks, warns once, and snoozes again after the upgrade', async (t) => {
    const fetches = [deliver([1, 2, 3]), OLD_MEMBER, deliver([4]), OLD_MEMBER, deliver([5])];
    const node = await scriptedNode(t, { fetches });
    const warnings: string[] = [];
    const onWarning = (text: string) => void warnings.push(text);
    startWorker(t, node.client, { concurrency: 3, onWarning, onError() {} }, ({ seq }) => {
      if (seq === 2) throw Object.assign(new PermanentError('no'), { stack: '' });
      if (seq > 2) throw new Snooze(30 * DAY_MS);
    });
    await waitFor('six pulls', () => node.pulls.length >= 6);
    const [, rejected, repeated, , , upgraded] = node.pulls;
    const error = 'snoozed, but a node runs a version without snoozes';
    const nack = [
      { id: 'c.2.1', error: 'no' },
      { id: 'c.3.1', error, retryMs: DAY_MS },
    ];
    assert.deepEqual(repeated, {
      ack: ['c.1.1'],
      nack,
      extend: [],
      release: [],
      max: rejected?.max,
    });
    assert.deepEqual(upgraded?.snooze, [{ id: 'c.5.1', retryMs: 30 * DAY_MS }]);
    assert.equal(warnings.length, 1);
    assert.match(warnings[0] ?? '', /count as ordinary failed attempts.*upgrade all nodes/);
  });

  it('sends the nack even if onWarning throws, and then fails with that error', async (t) => {
    const respond: Handler = (res, { body }) =>
      (/"snooze"/.test(body) ? OLD_MEMBER : deliver([]))(res);
    const node = await scriptedNode(t, {
      fetches: [deliver([1]), respond, respond],
      settle: respond,
    });
    const onWarning = () => assert.fail('from the callback');
    const worker = startWorker(t, node.client, { onWarning }, () => new Snooze(5));
    await assert.rejects(worker.ended, { message: 'from the callback' });
    assert.match(JSON.stringify(node.sent('nack')), /"id":"c.1.1".*"retryMs":5/);
  });

  it('fails if that pull had neither a snooze nor a permanent nack', async (t) => {
    const node = await scriptedNode(t, { fetches: [OLD_MEMBER] });
    await assert.rejects(startWorker(t, node.client, {}, () => {}).ended, {
      problem: 'old-member',
    });
    assert.equal(node.pulls.length, 1);
  });
});

it('with a master of 0.3.0', { skip: missingHistory }, async (t) => {
  const master = await (await OldRelease.of(t, '0.3.0')).starters.startRecovered(t, []);
  const client = clientOf([master], { signal: t.signal, onRetry() {} });
  await client.append(['ack', 'snooze', 'permanent']);

  await t.test('the status has the initial values of the newer fields', async () => {
    const created = await client.createConsumer('jobs');
    for (const info of [created, await client.consumer('jobs'), ...(await client.consumers())]) {
      const { delayMs, retryMs, paused, delayed, acked, backlog } = info;
      assert.deepEqual(
        [delayMs, retryMs, paused, delayed, acked, backlog],
        [0, 1000, false, 0, 0, 3],
      );
    }
  });

  await t.test('a status can be passed back as the settings', async (t) => {
    t.mock.method(process, 'emitWarning', () => {});
    const status = (await client.createConsumer('copied', { tags: ['a'] })) as ConsumerOptions;
    const changed = await client.createConsumer('copied', { ...status, maxAttempts: 9 });
    assert.equal(changed.maxAttempts, 9);
    await assert.rejects(client.createConsumer('copied', { ...status, retryMs: 5 }), {
      problem: 'old-member',
    });
  });

  await t.test('the newer calls and settings fail with 409 old-member', async () => {
    const calls = {
      'pauseConsumer()': () => client.pauseConsumer('jobs'),
      'resumeConsumer()': () => client.resumeConsumer('jobs'),
      'resetConsumer()': () => client.resetConsumer('jobs', { from: 1 }),
      'previewConsumerReset()': () => client.previewConsumerReset('jobs', { from: 1 }),
      "'retryMs'": () => client.createConsumer('jobs', { retryMs: 5 }),
      "'delayMs'": () => client.consume('jobs', { delayMs: 5 }, () => {}),
    };
    for (const [name, call] of Object.entries(calls)) {
      const detail = `the node runs a version that does not support ${name}: upgrade all nodes first`;
      await assert.rejects(call, { status: 409, problem: 'old-member', detail });
    }
  });

  await t.test('a snooze and a permanent error each cost one attempt', async (t) => {
    const onWarning = t.mock.fn();
    const worker = startWorker(t, client, { onWarning, onError() {} }, ({ message, attempt }) => {
      if (message === 'ack' || attempt === 2) return;
      if (message === 'snooze') throw new Snooze(1);
      throw Object.assign(new PermanentError('no'), { retryMs: 1 });
    });
    await worker.until(5);
    await worker.stop();
    const { backlog, inFlight, dead } = await client.consumer('jobs');
    assert.deepEqual([backlog, inFlight, dead, worker.entries.length], [0, 0, 0, 5]);
    assert.equal(onWarning.mock.callCount(), 1);
  });
});
