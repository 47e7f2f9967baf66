/** The web UI distinguishes missing workers, slow workers, rate limits and failing messages. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import { assertStatus, mustAppend, post, put, request } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';
import { assertAccessible } from './axe.ts';

/** See `accessibility.release.ts`. */
const OPTIONS = { bypassCSP: true, tolerated: /400|503|\/health' .* blocked by CORS|ERR_FAILED/ };
const LIMITS = { orderBy: 'tenant:', maxPerMinute: 1, maxPerKeyPerMinute: 1200 };
const headers = { [MOCKED]: 'true' };

/** Starts a cluster whose consumer `hooks` has one message for each of three tenants. */
async function startHooks(t: TestContext, settings: object, count = 0) {
  const cluster = await startCluster(t, { count });
  const url = `${cluster.master.url}/consumers/hooks`;
  const tags = [['tenant:a'], ['tenant:b'], ['tenant:c']];
  await assertStatus('201 ok', put(url, { ackTimeoutMs: 600_000, ...settings }));
  await mustAppend(cluster.master, { messages: ['a', 'b', 'c'], tags });
  const pull = async (body: object): Promise<{ id: string }[]> =>
    (await assertStatus('200 ok', post(`${url}/pull`, body))).messages;
  return { ...cluster, pull, status: async () => (await request(url)).body };
}

function openHooks(t: TestContext, node: { url: string }, options: object = {}) {
  return open(t, { url: `${node.url}/#consumer=hooks` }, { ...OPTIONS, ...options });
}

function mockConsumers(page: LogPage, consumers: object[]) {
  return page.route('**/consumers', (route) => route.fulfill({ headers, json: { consumers } }));
}

describe('the state of a consumer', { skip, concurrency: 2 }, () => {
  browserTest('is "2 failing" while two messages wait for their next attempt', async (t) => {
    const { master, pull } = await startHooks(t, { retryMs: 600_000 });
    const [done, ...failed] = await pull({ max: 3 });
    await pull({ max: 0, ack: [done?.id], nack: failed.map(({ id }) => ({ id })) });
    const page = await openHooks(t, master);
    await page.until('#consumer-badges', /^2 failing$/);
    await page.until('#consumer-figures', /Retrying2.*Ready lagnone.*Last pull(now|\d)/);
    await page.until('#consumer-settings', 'Max per minuteno limitMax per key per minuteno limit');
  });

  browserTest('is "rate limited" while a message waits for a limit, which is shown', async (t) => {
    const { master, pull } = await startHooks(t, LIMITS);
    await pull({ max: 3 });
    const page = await openHooks(t, master);
    await page.until('#consumer-badges', /^rate limited$/);
    await page.until('#consumer-settings', 'Max per minute1Max per key per minute1,200');
    await page.until('[data-consumer="hooks"]', 'At most 1/min, and 1,200/min per key');
  });

  browserTest('has the limits but no ready lag on the secondary of a fixed master', async (t) => {
    const { s1 } = await startHooks(t, LIMITS, 1);
    const page = await openHooks(t, s1, { tolerated: /Failed to load|ERR_/ });
    await page.until('#consumer-settings', 'Max per minute1Max per key per minute1,200');
    await page.until('#consumer-figures', /Backlog3.*Retrying–.*Ready lag–.*Last pull–/);
  });

  browserTest('raises the alert for "no workers" before that for dead letters', async (t) => {
    const { master, status } = await startHooks(t, {});
    const hooks = await status();
    const page = await open(t, master, OPTIONS);
    await mockConsumers(page, [
      { ...hooks, dead: 5 },
      { ...hooks, name: 'mailer', readyLagMs: 60_000, lastPullAgoMs: 60_000 },
    ]);
    await page.until('#consumer-alert', 'mailer has no workers (+1 more)');
  });

  browserTest('fits a phone with the longest name and four badges', async (t) => {
    const { master, status } = await startHooks(t, LIMITS);
    const name = 'w'.repeat(100);
    await assertStatus('201 ok', put(`${master.url}/consumers/${name}`, {}));
    const figures = { readyLagMs: 60_000, inFlight: 1, dead: 9999, retrying: 20_000 };
    const consumer = { ...(await status()), ...figures, name, maxPerMinute: 0, rateLimited: true };
    const page = await openHooks(t, master, { viewport: { width: 320, height: 700 } });
    await mockConsumers(page, [consumer]);
    await page.getByRole('link', { name, exact: true }).click();
    for (const badges of ['#consumer-badges', '.consumer-badges'])
      await page.until(badges, '9,999 dead lettersbehind20,000 failingrate limited');
    const overflowing = `[...document.querySelectorAll('html, #consumer, #consumer-list li')]
      .filter((box) => box.scrollWidth > box.clientWidth).length`;
    assert.equal(await page.evaluate(overflowing), 0);
    await assertAccessible(page);
  });
});
