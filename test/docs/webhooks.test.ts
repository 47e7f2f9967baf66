/** Runs the sender of examples/webhooks.ts, which docs/build/jobs.md quotes, against endpoints that fail for good. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { transformSync } from 'esbuild';
import { ReplicatedLogClient } from '../../src/client.ts';
import { EventLog, event } from '../../src/events.ts';
import { clientOf } from '../client/support.ts';
import { startMaster } from '../support/nodes/local.ts';
import { waitFor } from '../support/wait.ts';
import { readSection, textOf } from './pages.ts';

const HOUR_MS = 3_600_000;
const [SOURCE = ''] = textOf('examples/webhooks.ts').split('// The rest is a demonstration');
const SENDER = transformSync(SOURCE.replaceAll(/^import .*/gm, ''), { loader: 'ts' }).code;

type Fail = (response: ServerResponse, timeOut: () => void) => void;

const FAILURES: Record<string, Fail> = {
  'returned 500': (response) => response.writeHead(500).end(),
  'returned 429': (response) => response.writeHead(429, { 'retry-after': '0' }).end(),
  'fetch failed': (response) => response.destroy(),
  TimeoutError: (_response, timeOut) => timeOut(),
};

/** Starts the sender, with a clock and request timeouts that the test controls. The body `bad` always fails. */
async function startSender(t: TestContext, fail: Fail) {
  const master = await startMaster(t, []);
  const log = clientOf([master], { signal: t.signal });
  const clock = { aheadMs: 0, now: () => Date.now() + clock.aheadMs, parse: Date.parse };
  let request = new AbortController();
  const timeout = t.mock.fn((_ms: number) => {
    request = new AbortController();
    return request.signal;
  });
  const received: string[] = [];
  const receiver = createServer(async (incoming, response) => {
    const body = (await incoming.toArray()).join('');
    if (body === 'bad')
      return fail(response, () => request.abort(new DOMException('', 'TimeoutError')));
    received.push(body);
    response.end();
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  t.after(() => receiver.close().closeAllConnections());
  const { port } = receiver.address() as AddressInfo;

  const process = { env: { NODES: master.url } };
  const scope = {
    ReplicatedLogClient,
    EventLog,
    event,
    process,
    Date: clock,
    AbortSignal: { timeout },
  };
  const load = new Function(...Object.keys(scope), `${SENDER}return { events, runSender }`);
  const { events, runSender } = load(...Object.values(scope));
  const work = t.mock.method(events, 'work');
  await events.append(['bad', 'good'].map((body) => ({ type: 'webhook', endpoint: 'ann', body })));
  const controller = new AbortController();
  t.after(() => controller.abort());
  const sender = runSender(() => `http://127.0.0.1:${port}`, controller.signal);
  await waitFor('a request', () => timeout.mock.callCount() > 0);
  const stop = () => {
    controller.abort();
    return sender;
  };
  const options = work.mock.calls[0]?.arguments[1];
  return { log, clock, received, stop, options, timeoutMs: timeout.mock.calls[0]?.arguments[0] };
}

describe('the webhook example', { concurrency: true }, () => {
  it('contains the excerpt of the manual', () => {
    const section = readSection('docs/build/jobs.md', 'Example: webhooks');
    const [, code = ''] = /```ts\n(.*?)```/s.exec(section) ?? assert.fail('no excerpt');
    assert(SOURCE.replaceAll(/^ {6}/gm, '').includes(code));
  });

  for (const [error, fail] of Object.entries(FAILURES))
    it(`gives up after a day of "${error}", and sends the endpoint's next webhook`, async (t) => {
      const { log, clock, received, stop } = await startSender(t, fail);
      const retryNow = () => log.retryMessages('webhooks', { tags: ['webhook'], delayed: true });
      clock.aheadMs = 23.9 * HOUR_MS;
      await waitFor('more than the default of 5 attempts', async () => {
        await retryNow();
        const [first] = await log.pendingMessages('webhooks');
        return (first?.attempt ?? 0) > 6;
      });
      assert.equal(received.length, 0);

      clock.aheadMs = 24 * HOUR_MS;
      await waitFor('the next webhook', () => retryNow().then(() => received.length > 0));
      await stop();
      const { messages } = await log.read({ tags: ['webhook-failed', 'endpoint:ann'] });
      const { backlog, dead } = await log.consumer('webhooks');
      assert.deepEqual([received, messages.length, backlog, dead], [['good'], 1, 0, 0]);
      assert.match(messages.join(), new RegExp(`"body":"bad","error":".*${error}`));
    });

  it('waits for a Retry-After, and reaches neither maxAttempts nor handlerTimeoutMs', async (t) => {
    const { log, stop, options, timeoutMs } = await startSender(t, (response) =>
      response.writeHead(429, { 'retry-after': '3600' }).end(),
    );
    await stop();
    const [first] = await log.pendingMessages('webhooks', { state: 'retrying' });
    assert(Date.parse(first?.dueAt ?? '') > Date.now() + HOUR_MS / 2);
    // The shortest wait is a second.
    assert(options.maxAttempts * 1000 > 25 * HOUR_MS);
    assert(options.handlerTimeoutMs > Number(timeoutMs));
  });
});
