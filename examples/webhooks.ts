/** A webhook sender: each endpoint gets its webhooks in order, and a failing one delays no other. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { ReplicatedLogClient } from 'replicated-log';
import { EventLog, event } from 'replicated-log/events';

const HOUR_MS = 60 * 60 * 1000;

type Webhook = { endpoint: string; body: string };

const { NODES, API_TOKEN } = process.env;
const nodes = (NODES || '8080,8081,8082').split(',');
const log = new ReplicatedLogClient({ nodes, token: API_TOKEN || undefined });
const events = new EventLog(log, {
  webhook: event<Webhook>((e) => ['to:webhooks', `endpoint:${e.endpoint}`]),
  'webhook-failed': event<Webhook & { error: string }>((e) => [`endpoint:${e.endpoint}`]),
});

function runSender(findUrl: (endpoint: string) => string, signal: AbortSignal): Promise<void> {
  return events.work(
    'webhooks',
    {
      tags: ['to:webhooks'],
      orderBy: 'endpoint:',
      concurrency: 20,
      handlerTimeoutMs: 10_000,
      maxAttempts: 36, // about a day
      onFinalFailure: ({ event, error, emit }) => {
        emit({ ...event, type: 'webhook-failed', error: String(error) });
      },
      signal,
    },
    {
      webhook: async ({ event, attempt, idempotencyKey, signal }) => {
        const response = await fetch(findUrl(event.endpoint), {
          method: 'POST',
          // A webhook may be sent twice, so the receiver needs an id to drop the repeat.
          headers: { 'webhook-id': idempotencyKey },
          body: event.body,
          redirect: 'manual',
          signal,
        });
        await response.body?.cancel();
        if (response.ok) return;
        const retryMs = chooseRetryMs(response.headers.get('retry-after') ?? '', attempt);
        throw Object.assign(new Error(`the endpoint returned ${response.status}`), { retryMs });
      },
    },
  );
}

/**
 * `Retry-After`, in seconds or as a date, may lengthen the usual backoff up to an hour. It must not
 * shorten it, or `Retry-After: 1` would use up all attempts within a minute.
 */
function chooseRetryMs(header: string, attempt: number): number {
  const requestedMs = /^\d+$/.test(header)
    ? Number(header) * 1000
    : Date.parse(header) - Date.now();
  const backoffMs = 1000 * 2 ** (attempt - 1);
  return Math.min(Math.max(requestedMs || 0, backoffMs), HOUR_MS);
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
