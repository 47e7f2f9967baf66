/** `delayMs`, `retryMs`, snoozes and permanent errors in the typed client, against a real node. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { type ConsumerInfo, PermanentError, Snooze } from '../../src/client.ts';
import { startMaster } from '../support/nodes/local.ts';
import { waitFor } from '../support/wait.ts';
import { startWorker } from './consume-support.ts';
import { clientOf, seqsOf, validateResponses } from './support.ts';

validateResponses();

const HOUR_MS = 3_600_000;

async function start(t: TestContext) {
  const client = clientOf([await startMaster(t, [])], { signal: t.signal, onRetry() {} });
  const until = (what: string, test: (info: ConsumerInfo) => boolean) =>
    waitFor(what, async () => test(await client.consumer('jobs')));
  return { client, until };
}

describe('a worker', () => {
  it('gets a message no earlier than delayMs after its append', async (t) => {
    const { client } = await start(t);
    let ageMs = 0;
    const worker = startWorker(t, client, { delayMs: 150 }, ({ time = '' }) => {
      ageMs = Date.now() - Date.parse(time);
    });
    await client.append('a');
    await worker.until(1);
    assert.ok(ageMs >= 150, `${ageMs} ms`);
  });

  it('keeps the delayMs and retryMs that it omits', async (t) => {
    const { client, until } = await start(t);
    await client.append('a');
    await client.createConsumer('jobs', { delayMs: HOUR_MS, retryMs: 7 });
    const worker = startWorker(t, client, { maxAttempts: 9 }, () => {});
    await until('the settings of the worker', ({ maxAttempts }) => maxAttempts === 9);
    const { delayMs, retryMs, delayed } = await client.consumer('jobs');
    assert.deepEqual([delayMs, retryMs, delayed, worker.entries], [HOUR_MS, 7, 1, []]);
  });

  it('uses no attempt for a snooze, which blocks only its own key', async (t) => {
    const { client, until } = await start(t);
    await client.append(['a', 'a', 'b'], { tags: [['key:a'], ['key:a'], ['key:b']] });
    const waits = [0, 5, HOUR_MS];
    const worker = startWorker(t, client, { orderBy: 'key:', maxAttempts: 1 }, ({ seq }) => {
      if (seq === 1) throw new Snooze(waits.shift() as number);
    });
    await worker.until(4);
    await until('the snooze', (info) => info.delayed === 1 && info.acked === 1 && !info.inFlight);
    assert.deepEqual(seqsOf(worker.entries).sort(), [1, 1, 1, 3]);
    assert.ok(worker.entries.every(({ attempt }) => attempt === 1));
  });

  it('makes a dead letter of a permanent error at once, and retries others after retryMs', async (t) => {
    const { client, until } = await start(t);
    await client.append(['permanent', 'other']);
    const options = { retryMs: 0, maxAttempts: 20, onError() {} };
    const worker = startWorker(t, client, options, ({ message }) => {
      throw message === 'permanent' ? new PermanentError('invalid') : new Error('busy');
    });
    await worker.until(1);
    await until('two dead letters', ({ dead }) => dead === 2);
    const letters = await client.deadLetters('jobs');
    assert.deepEqual(
      letters.map(({ attempt, error }) => `${attempt} ${error.split(';')[0]}`),
      ['1 invalid', '20 busy'],
    );
  });

  it('rejects an invalid delayMs or retryMs with an error that names it', async (t) => {
    const { client } = await start(t);
    for (const name of ['delayMs', 'retryMs'])
      for (const value of [Number.NaN, -1, '5', 1e12])
        await assert.rejects(
          client.consume('jobs', { [name]: value }, () => {}),
          new RegExp(`${name}'? must be an integer`),
        );
    assert.deepEqual(await client.consumers(), []);
  });
});
