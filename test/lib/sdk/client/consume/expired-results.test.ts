/** How the client marks and reports results. `../../../../../e2e/jobs/workers/result-scenarios.ts` has the behaviour of all workers. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { gate, startWorker } from '../../../../../harness/sdk/client/consume/support.ts';
import { clientOf } from '../../../../../harness/sdk/client/support.ts';
import { startElected, startMaster } from '../../../../../harness/support/nodes/local.ts';
import { range } from '../../../../../harness/support/range.ts';
import type { AppendOptions } from '../../../../../src/client.ts';

const JOBS = { tags: ['job'] };
const RESULT = { message: 'done', tags: ['result'] };

async function startLog(t: TestContext) {
  return clientOf([await startMaster(t, [])], { signal: t.signal });
}

describe('results', () => {
  it('whose replayed inputs are trimmed go to onExpired, and the others are appended', async (t) => {
    const client = await startLog(t);
    await client.append(range(1, 6).map(String), JOBS);
    const first = startWorker(t, client, JOBS, () => {});
    await first.until(6);
    await first.stop();
    await client.replayConsumer('jobs', { from: 1 });
    const { open, opened } = gate();
    const events: unknown[] = [];
    const record = (event: unknown) => void events.push(event);
    const options = { ...JOBS, concurrency: 6, onExpired: record, onError: record, onSkipped() {} };
    const worker = startWorker(t, client, options, ({ message }) =>
      opened.then(() => ({ ...RESULT, message })),
    );
    await worker.until(6);
    await client.trim(3);
    open();
    await worker.stop();
    const { messages } = await client.read({ tags: ['result'] });
    assert.deepEqual([messages, events], [[...'3456'], [1, 1]]);
  });

  it('share a request', async (t) => {
    const client = await startLog(t);
    await client.append(range(1, 20).map(String), JOBS);
    const { open, opened } = gate();
    const worker = startWorker(t, client, { ...JOBS, concurrency: 20 }, () =>
      opened.then(() => RESULT),
    );
    await worker.until(20);
    const { mock } = t.mock.method(globalThis, 'fetch');
    open();
    await worker.stop();
    const sent = mock.calls.map(({ arguments: [, init] }) => JSON.stringify(init?.headers));
    assert.equal(sent.filter((headers) => headers.includes('result-of=')).length, 1);
  });

  it('reach another log through an override of append', async (t) => {
    const [client, other] = [await startLog(t), await startLog(t)];
    await client.append('job', JOBS);
    t.mock.method(client, 'append', (text: string, options: AppendOptions) =>
      other.append(text, options),
    );
    const worker = startWorker(t, client, JOBS, () => RESULT);
    await worker.until(1);
    await worker.stop();
    assert.deepEqual((await other.read()).messages, ['done']);
  });

  it('of another log are rejected through a member that forwards them', async (t) => {
    const [, , member] = await startElected(t);
    const response = await fetch(`${member.url}/messages`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', prefer: 'result-of=other' },
      body: JSON.stringify(RESULT),
    });
    const { type, reason } = (await response.json()) as Record<string, unknown>;
    assert.deepEqual(
      [response.status, type, reason],
      [412, '/problems/input-expired', 'other-log'],
    );
  });
});
