/** A webhook sender: each endpoint gets its webhooks in order, and a failing one delays no other. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { ReplicatedLogClient } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';

const DAY_MS = 24 * 60 * 60 * 1000;

type Webhook = { endpoint: string; body: string };

const { NODES, API_TOKEN } = process.env;
const nodes = (NODES || '8080,8081,8082').split(',');
const log = new ReplicatedLogClient({ nodes, token: API_TOKEN || undefined });
const events = new EventLog(log, {
  webhook: event<Webhook>((e) => ['to:webhooks', `endpoint:${e.endpoint}`]),
  'webhook-failed': event<Webhook & { error: string }>((e) => [`endpoint:${e.endpoint}`]),
});

function runSender(findUrl: (endpoint: string) => string, signal: AbortSignal): Promise<void> {
  const options = {
    tags: ['to:webhooks'],
    orderBy: 'endpoint:',
    concurrency: 20,
    handlerTimeoutMs: 30_000,
    // The handler gives up first, even if it is retried each second.
    maxAttempts: 100_000,
    signal,
  };
  return events.work('webhooks', options, {
    webhook: async ({ event, time, idempotencyKey, emit }) => {
      try {
        await post(findUrl(event.endpoint), event.body, idempotencyKey);
      } catch (error) {
        if (!time || Date.now() - Date.parse(time) < DAY_MS) throw error;
        // Returning finishes the job. A dead letter would block the endpoint's later webhooks.
        emit({ ...event, type: 'webhook-failed', error: String(error) });
      }
    },
  });
}

async function post(url: string, body: string, id: string): Promise<void> {
  const response = await fetch(url, {
    method: 'POST',
    // A webhook may be sent twice, so the receiver needs an id to drop the repeat.
    headers: { 'webhook-id': id },
    body,
    redirect: 'manual',
    // Shorter than handlerTimeoutMs, after which the handler could no longer emit.
    signal: AbortSignal.timeout(10_000),
  });
  await response.body?.cancel();
  if (response.ok) return;
  // Without retryMs, the wait doubles from a second up to an hour.
  const retryMs = parseRetryAfter(response.headers.get('retry-after') ?? '');
  throw Object.assign(new Error(`the endpoint returned ${response.status}`), { retryMs });
}

/** Parses seconds or a date. The receiver chooses the value, so it is kept between a second and an hour. */
function parseRetryAfter(text: string): number | null {
  const ms = /^\d+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - Date.now();
  return Number.isNaN(ms) ? null : Math.min(Math.max(ms, 1000), 3_600_000);
}

// The rest is a demonstration, in which the endpoint `ann` is busy at first.
let isAnnBusy = true;
const receiver = createServer(async (request, response) => {
  const body = (await request.toArray()).join('');
  if (request.url === '/ann' && isAnnBusy) response.writeHead(429, { 'retry-after': '2' });
  else console.log(`${request.url} received ${body}`);
  response.end();
});
await once(receiver.listen(0, '127.0.0.1'), 'listening');
const { port } = receiver.address() as AddressInfo;

const { seq } = await events.append([
  { type: 'webhook', endpoint: 'ann', body: 'created' },
  { type: 'webhook', endpoint: 'ann', body: 'paid' },
  { type: 'webhook', endpoint: 'bob', body: 'created' },
]);
const stop = new AbortController();
const firstRequest = once(receiver, 'request');
const sender = runSender((endpoint) => `http://127.0.0.1:${port}/${endpoint}`, stop.signal);
await firstRequest;

// Inspect one endpoint.
const listPending = () => log.pendingMessages('webhooks', { key: 'endpoint:ann' });
let pending = await listPending();
while (pending[0]?.state !== 'retrying') pending = await sleep(50).then(listPending);
console.log(`pending for ann: ${pending.map(({ state }) => state).join(', ')}`);
isAnnBusy = false;
await waitUntilIdle();

// Replay one endpoint, as after its owner has lost data.
console.log('replaying ann');
await log.replayConsumer('webhooks', { key: 'endpoint:ann', from: seq });
await waitUntilIdle();

stop.abort();
await sender;
receiver.close();

async function waitUntilIdle(): Promise<void> {
  for (;;) {
    const { backlog, inFlight } = await log.consumer('webhooks');
    if (backlog + inFlight === 0) return;
    await sleep(50);
  }
}
