/** A worker reports the settings that it omits, if the consumer keeps them and they make messages wait. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { INFO } from '../../../../../harness/sdk/client/consume/fake-node.ts';
import { clientOf, fakeNode, json } from '../../../../../harness/sdk/client/support.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import type { ConsumerOptions } from '../../../../../src/client.ts';
import { DEFAULT_SETTINGS } from '../../../../../src/lib/protocol/consumers/settings.ts';

const SLOW = { delayMs: 3_600_000, retryMs: 60_000, maxPerMinute: 6, maxPerKeyPerMinute: 2 };

/** The warnings of a worker's start. The last one, about a pause, is left out. */
async function listWarnings(t: TestContext, existing: ConsumerOptions, options: ConsumerOptions) {
  const client = clientOf([await startRecovered(t, [])]);
  await client.createConsumer('jobs', { orderBy: 'k:', ...existing });
  await client.pauseConsumer('jobs');
  const stop = new AbortController();
  const warnings: string[] = [];
  const onWarning = (text: string) =>
    text.includes('paused') ? stop.abort() : warnings.push(text);
  await client.consume(
    'jobs',
    { orderBy: 'k:', ...options, signal: stop.signal, onWarning },
    () => {},
  );
  return warnings;
}

it('reports each omitted delay and rate limit, with the value that ends it', async (t) => {
  const cause = 'because the consumer keeps a setting that this worker omits';
  assert.deepEqual(await listWarnings(t, SLOW, {}), [
    `each message is delivered 3600000 ms after its append, ${cause}; pass delayMs: 0 to end that, or delayMs: 3600000 to confirm it`,
    `a message is first retried 60000 ms after its failure, ${cause}; pass retryMs: 1000 to end that, or retryMs: 60000 to confirm it`,
    `deliveries are limited to 6 per minute, ${cause}; pass maxPerMinute: 0 to end that, or maxPerMinute: 6 to confirm it`,
    `deliveries are limited to 2 per key and minute, ${cause}; pass maxPerKeyPerMinute: 0 to end that, or maxPerKeyPerMinute: 2 to confirm it`,
  ]);
});

const { delayMs, retryMs, maxPerMinute, maxPerKeyPerMinute } = DEFAULT_SETTINGS;
for (const [kind, existing, options] of [
  ['settings that it confirms', SLOW, SLOW],
  ['settings that it ends', SLOW, { delayMs, retryMs, maxPerMinute, maxPerKeyPerMinute }],
  ['the defaults', {}, {}],
  ['a retryMs below the default', { retryMs: 10 }, {}],
] as const) {
  it(`does not report ${kind}`, async (t) => {
    assert.deepEqual(await listWarnings(t, existing, options), []);
  });
}

it('after a restore, reports only the settings that it has not reported yet', async (t) => {
  let puts = 0;
  const { client } = await fakeNode(
    t,
    (res, { method }, index) => {
      const headers = { 'log-id': index === 0 ? 'old' : 'restored' };
      if (method === 'PUT') puts += 1;
      const info = { ...INFO, delayMs: 5, maxPerMinute: puts > 1 ? 6 : 0 };
      if (method !== 'POST') json(res, 200, info, headers);
      else if (index === 1) json(res, 200, { messages: [], expired: [] }, headers);
    },
    { signal: t.signal },
  );
  const names: unknown[] = [];
  const onWarning = (text: string) => names.push(/pass (\w+)/.exec(text)?.[1]);
  client.consume('jobs', { signal: t.signal, onWarning }, () => {}).catch(() => {});
  await waitFor('the rate limit', () => names.includes('maxPerMinute'));
  assert.deepEqual(names, ['delayMs', 'maxPerMinute']);
});
