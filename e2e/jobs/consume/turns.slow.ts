/** Order keys take turns at a real worker, which prefetches and releases messages. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { startWorker } from '../../../harness/sdk/client/consume/support.ts';
import { clientOf } from '../../../harness/sdk/client/support.ts';
import { startMaster } from '../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import type { Delivery } from '../../../src/client.ts';

const KEYS = 20;
const JOBS = 200;
const HANDLERS = 4;
const BOUND = 3 * (KEYS + HANDLERS);

async function start(t: TestContext) {
  const master = await startMaster(t, []);
  const client = clientOf([master], { signal: t.signal });
  const appendImports = async () => {
    for (let key = 0; key < KEYS; key += 1)
      await client.append(new Array(JOBS).fill('import'), { tags: [`tenant:${key}`] });
  };
  return { master, client, appendImports };
}

it("starts a small tenant's job behind 20 imports", async (t) => {
  const { client, appendImports } = await start(t);
  await appendImports();
  await client.append('small', { tags: ['tenant:small'] });
  const options = { orderBy: 'tenant:', concurrency: HANDLERS };
  const { entries } = startWorker(t, client, options, () => setImmediate());
  const countStarts = () => entries.findIndex(({ message }) => message === 'small');
  await waitFor('the small job', () => countStarts() >= 0);
  assert.ok(countStarts() <= BOUND, `${countStarts()} jobs started first`);
});

it('runs the last attempt of a job that has crashed a worker, although others are always ready', async (t) => {
  const { master, client, appendImports } = await start(t);
  const pull = async (body: object) => {
    const headers = { 'content-type': 'application/json' };
    const init = { method: 'POST', headers, body: JSON.stringify(body) };
    const response = await fetch(`${master.url}/consumers/jobs/pull`, init);
    return ((await response.json()) as { messages: Delivery[] }).messages.map(({ id }) => id);
  };
  const settings = { orderBy: 'tenant:', maxAttempts: 2 };
  await client.createConsumer('jobs', settings);
  await client.append('crash', { tags: ['tenant:small'] });
  await pull({ max: 1 });
  await appendImports();
  await pull({ release: await pull({ max: KEYS }), max: 0 });
  await client.createConsumer('jobs', { ...settings, ackTimeoutMs: 1 });
  await waitFor('the timeout', async () => (await client.consumer('jobs')).inFlight === 0);

  // With a rate limit the worker does not prefetch, as with slow jobs.
  const options = { ...settings, concurrency: HANDLERS, maxPerMinute: 600_000 };
  const { entries } = startWorker(t, client, options, ({ seq }) => setTimeout(10 + (seq % 23)));
  const countStarts = () => entries.findIndex(({ message }) => message === 'crash');
  await waitFor('the last attempt', () => countStarts() >= 0 || entries.length > BOUND);
  assert.ok(countStarts() >= 0, `${entries.length} other jobs have started`);
});

it('runs every attempt of a failing job soon, while it prefetches the backlogs of other keys', async (t) => {
  const { client } = await start(t);
  // More keys than the worker prefetches, so that some are always ready.
  const keys = 200;
  const tags = Array.from({ length: 10 * keys }, (_, index) => [`tenant:${index % keys}`]);
  await client.append(new Array(tags.length).fill('job'), { tags });
  const options = { orderBy: 'tenant:', concurrency: HANDLERS, retryMs: 0, onError() {} };
  const { entries } = startWorker(t, client, options, async ({ seq, attempt }) => {
    await setTimeout(10 + (seq % 23));
    if (seq === 1 && attempt < 5) throw new Error('not yet');
  });
  const hasRun = () => entries.some(({ attempt }) => attempt === 5);
  await waitFor('the last attempt', () => hasRun() || entries.length > 3 * keys);
  assert.ok(hasRun(), `${entries.length} other jobs have started`);
});
