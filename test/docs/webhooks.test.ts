/** Runs the sender of examples/webhooks.ts, which docs/build/jobs.md quotes, against endpoints that fail for good. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { transformSync } from 'esbuild';
import { findExcerpt, runCode } from '../../harness/manual/excerpts.ts';
import { readSection, textOf } from '../../harness/manual/pages.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { startMaster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';
import { EventLog, event } from '../../src/events.ts';

const HOUR_MS = 3_600_000;
const [SOURCE = ''] = textOf('examples/webhooks.ts').split('// The rest is a demonstration');
const SENDER = transformSync(SOURCE.replaceAll(/^import .*/gm, ''), { loader: 'ts' }).code;

type Fail = (response: ServerResponse) => void;

const FAILURES: Record<string, Fail> = {
  'returned 500': (response) => response.writeHead(500).end(),
  'returned 429': (response) => response.writeHead(429, { 'retry-after': '0' }).end(),
  'fetch failed': (response) => response.destroy(),
  'timed out': () => {},
};

/** Starts the sender, with `overrides` for its options. The body `bad` always fails. */
async function startSender(t: TestContext, fail: Fail, overrides: object = {}) {
  const master = await startMaster(t, []);
  const log = clientOf([master], { signal: t.signal });
  const received: string[] = [];
  const ids = new Set<unknown>();
  const receiver = createServer(async (incoming, response) => {
    const body = (await incoming.toArray()).join('');
    ids.add(incoming.headers['webhook-id']);
    if (body === 'bad') return fail(response);
    received.push(body);
    response.end();
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  t.after(() => receiver.close().closeAllConnections());
  const { port } = receiver.address() as AddressInfo;

  const process = { env: { NODES: master.url } };
  const scope = { ReplicatedLogClient, EventLog, event, process };
  const load = new Function(...Object.keys(scope), `${SENDER}return { events, runSender }`);
  const { events, runSender } = load(...Object.values(scope));
  const work = events.work.bind(events);
  events.work = (name: string, options: object, handlers: object) =>
    work(name, { ...options, onError: () => {}, ...overrides }, handlers);
  await events.append(['bad', 'good'].map((body) => ({ type: 'webhook', endpoint: 'ann', body })));
  const controller = new AbortController();
  t.after(() => controller.abort());
  const sender = runSender(() => `http://127.0.0.1:${port}`, controller.signal);
  await once(receiver, 'request');
  const stop = () => {
    controller.abort();
    return sender;
  };
  return { log, events, received, ids, stop };
}

describe('the webhook example', { concurrency: true }, () => {
  it('contains the excerpt of the manual', () => {
    const section = readSection('docs/build/jobs.md', 'Example: webhooks');
    const [, code = ''] = /```ts\n(.*?)```/s.exec(section) ?? assert.fail('no excerpt');
    assert(SOURCE.replaceAll(/^ {6}/gm, '').includes(code));
  });

  for (const [error, fail] of Object.entries(FAILURES))
    it(`gives up after its last attempt with "${error}", and sends the endpoint's next webhook`, async (t) => {
      // Fewer attempts allow a timeout that the good webhook does not reach on a busy machine.
      const overrides = error === 'timed out' ? { handlerTimeoutMs: 2500, maxAttempts: 2 } : {};
      const { log, received, stop } = await startSender(t, fail, overrides);
      const retryNow = () => log.retryMessages('webhooks', { tags: ['webhook'], delayed: true });
      const isDone = async () => (await log.consumer('webhooks')).backlog === 0;
      await waitFor('the next webhook', () => retryNow().then(isDone));
      await stop();
      const { messages } = await log.read({ tags: ['webhook-failed', 'endpoint:ann'] });
      const { backlog, dead } = await log.consumer('webhooks');
      assert.deepEqual([received, messages.length, backlog, dead], [['good'], 1, 0, 0]);
      assert.match(messages.join(), new RegExp(`"body":"bad","error":".*${error}`));
    });

  for (const type of ['webhook', 'webhook-failed'])
    it(`resends only the webhook of a ${type} event, with a new id`, async (t) => {
      let attempts = 0;
      const failOnce: Fail = (response) => response.writeHead(++attempts === 1 ? 500 : 200).end();
      const { log, events, received, ids, stop } = await startSender(t, failOnce, {
        maxAttempts: 1,
      });
      await waitFor('the later webhook', () => received.length > 0);
      const seq = (await log.readAll({ tags: [type] }).next()).value?.seq;
      await runCode(findExcerpt('docs/build/jobs.md', 'Resend one webhook'), { log, events, seq });
      await waitFor('the copy', () => attempts > 1);
      await stop();
      const { backlog } = await log.consumer('webhooks');
      assert.deepEqual([attempts, received, ids.size, backlog], [2, ['good'], 3, 0]);
    });

  it('waits for a Retry-After', async (t) => {
    const { log, stop } = await startSender(t, (response) =>
      response.writeHead(429, { 'retry-after': '3600' }).end(),
    );
    await stop();
    const [first] = await log.pendingMessages('webhooks', { state: 'retrying' });
    assert(Date.parse(first?.dueAt ?? '') > Date.now() + HOUR_MS / 2);
  });

  for (const header of ['', '1', 'soon', 'Thu, 01 Jan 1970 00:00:00 GMT'])
    it(`retries for about a day with the Retry-After "${header}"`, () => {
      const source = SENDER.slice(SENDER.indexOf('function chooseRetryMs'));
      const chooseRetryMs = new Function('HOUR_MS', `return ${source}`)(HOUR_MS);
      const maxAttempts = Number(/maxAttempts: (\d+)/.exec(SOURCE)?.[1]);
      let totalMs = 0;
      for (let attempt = 1; attempt < maxAttempts; attempt++)
        totalMs += chooseRetryMs(header, attempt);
      assert.equal(Math.round(totalMs / HOUR_MS), 24);
    });
});
