/** A message's panel shows its state in each consumer that matches it. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import type { Route } from 'playwright-core';
import { assertStatus, mustAppend, post, put, request } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';
import { assertAccessible } from './axe.ts';

const HOUR_MS = 3_600_000;
const SECTION = '.message-states';
const ROW = `${SECTION} li`;
const STATUS_URL = '**/consumers/*/messages/*';
const ERROR = '<img src=x> HTTP 503';
const headers = { [MOCKED]: 'true' };

/** Message 1 is finished in `audit`, retrying in `mailer` and waiting in `reminder`. Only `audit` matches message 2. */
async function openLog(t: TestContext, tolerated = /^$/, secondaries = 0) {
  const { master } = await startCluster(t, { count: secondaries });
  await mustAppend(master, { messages: ['first', 'second'], tags: [['order', 'paid'], ['order']] });
  const consumers = `${master.url}/consumers`;
  for (const [name, settings] of Object.entries({
    audit: {},
    mailer: { tags: ['order', 'paid'] },
    refunds: { tags: ['refund'] },
    reminder: { tags: [['refund'], ['paid']], delayMs: 24 * HOUR_MS },
  }))
    await assertStatus(
      '201 ok',
      put(`${consumers}/${name}`, { ...settings, ackTimeoutMs: HOUR_MS }),
    );
  const pull = (name: string, body: object) =>
    assertStatus('200 ok', post(`${consumers}/${name}/pull`, body));
  const [audited] = (await pull('audit', { max: 2 })).messages;
  await pull('audit', { max: 0, ack: [audited.id] });
  const [mailed] = (await pull('mailer', { max: 1 })).messages;
  await pull('mailer', { max: 0, nack: [{ id: mailed.id, error: ERROR, retryMs: HOUR_MS }] });
  const page = await open(t, master, { bypassCSP: true, tolerated });
  const openMessage = (text: string) => page.row(text).locator('button.text').click();
  const listRequests = () => page.requests.filter((line) => /consumers.*messages/.test(line));
  return { master, consumers, page, openMessage, listRequests };
}

function rejectWith(status: number, problem: string, fields = {}) {
  const json = { type: `/problems/${problem}`, title: problem, status, ...fields };
  return (route: Route) => route.fulfill({ status, headers, json });
}

describe("a message's panel", { skip, concurrency: 2 }, () => {
  browserTest('shows the current state in each matching consumer, and links there', async (t) => {
    const { consumers, page, openMessage, listRequests } = await openLog(t);
    await openMessage('first');
    await page.until(ROW, /^auditfinished$/);
    await page.until(ROW, /^mailerretrying1 attempt, due in \d+ min .*<img src=x> HTTP 503$/);
    await page.until(ROW, /^reminderwaitingdue in 24 h/);
    assert.equal(await page.locator(ROW).count(), 3);
    assert.doesNotMatch(listRequests().join(), /refunds/);
    await assertAccessible(page, 'states of a message');

    await assertStatus('200 ok', post(`${consumers}/mailer/retry`, { delayed: true }));
    await page.until(ROW, /^mailerready/);
    await page.locator(ROW).getByRole('link', { name: 'mailer' }).click();
    await page.until('#consumer-title', 'mailer');
    assert.equal(await page.isVisible('#panel'), false);
  });

  browserTest("shows a pending message that the viewed consumer's new filter omits", async (t) => {
    const { master, consumers, page } = await openLog(t);
    await assertStatus('200 ok', put(`${consumers}/mailer/filter`, { tags: ['refund'] }));
    await page.goto(`${master.url}/#consumer=mailer`);
    await page.until('#consumer-settings', 'refund');
    await page.getByRole('radio', { name: 'All' }).check();
    await page.button(/^Message 1$/).click();
    await page.until(ROW, /^mailerretrying/);
    await page.locator(ROW).getByRole('link', { name: 'mailer' }).click();
    assert.equal(await page.isVisible('#panel'), false);
  });

  browserTest(
    'ignores a late response for the previous message, and stops its polls',
    async (t) => {
      const { page, openMessage, listRequests } = await openLog(t);
      const held: Route[] = [];
      await page.route('**/audit/messages/1', (route) => void held.push(route));
      await openMessage('first');
      await waitFor('the first request', () => held.length > 0);
      await openMessage('second');
      await page.until(ROW, /^auditin flight/);
      await held[0]?.continue();
      const count = listRequests().length;
      await waitFor('two more polls', () => listRequests().length >= count + 2);
      assert.deepEqual(await page.locator(ROW).allTextContents(), ['auditin flight1 attempt']);
      assert.equal(listRequests().filter((line) => line.endsWith('/1')).length, 1);
    },
  );

  browserTest('replaces finished with unknown while the request fails', async (t) => {
    const { page, openMessage } = await openLog(t, /404|503/);
    await openMessage('first');
    await page.until(ROW, /^auditfinished/);
    await page.route(STATUS_URL, rejectWith(503, 'no-master'));
    await page.until(ROW, /^auditunknownThere is no master/);
    await page.route(STATUS_URL, rejectWith(404, 'not-found', { length: 0 }));
    await page.until(ROW, /^auditunknownnot-found/);
    await page.unroute(STATUS_URL);
    await page.until(ROW, /^auditfinished$/);
  });

  browserTest('shows no state while the cluster is unreachable', async (t) => {
    const { master, page, openMessage } = await openLog(t, /ERR_|503/);
    await openMessage('first');
    await page.until(ROW, /^auditfinished/);
    await master.stop();
    await page.until(SECTION, /^ConsumersNo contact with the cluster\.$/);
  });

  browserTest('shows no state at the secondary of a fixed master that is down', async (t) => {
    const { master, page, openMessage } = await openLog(t, /ERR_|405|503/, 1);
    await openMessage('first');
    await page.until(ROW, /^auditfinished/);
    await master.stop();
    await page.until(SECTION, /^ConsumersMessage states need the master\.$/);
  });

  browserTest('sends one request with a rejected token', async (t) => {
    const { page, openMessage, listRequests } = await openLog(t, /403/);
    await page.route(STATUS_URL, rejectWith(403, 'forbidden'));
    await openMessage('first');
    await page.until(SECTION, /may not read message states\.$/);
    assert.equal(listRequests().length, 1);
  });

  browserTest('sends at most 10 requests per second for 256 consumers', async (t) => {
    const { consumers: url, page, openMessage, listRequests } = await openLog(t);
    const { body: audit } = await request(`${url}/audit`);
    const consumers = range(1, 256).map((i) => ({ ...audit, name: `c${i}` }));
    await page.route('**/consumers', (route) => route.fulfill({ headers, json: { consumers } }));
    const json = { seq: 1, state: 'waiting' };
    await page.route(STATUS_URL, (route) => route.fulfill({ headers, json }));
    await page.click('#consumers-toggle');
    await page.until('#consumer-list', 'c256');
    const startMs = performance.now();
    await openMessage('first');
    await page.until(ROW, /^c20waiting/);
    assert.ok(listRequests().length <= 1 + (performance.now() - startMs) / 100);
  });

  browserTest('has no such section if the log has no consumers', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await mustAppend(master, { message: 'first' });
    const page = await open(t, master);
    await page.row('first').locator('button.text').click();
    await page.until('#panel pre', 'first');
    assert.equal(await page.isVisible(SECTION), false);
  });
});
