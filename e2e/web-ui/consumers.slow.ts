/** Consumers in the web UI: their figures, their dead letters, and when they are polled. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { assertStatus, mustAppend, post, put } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';
import { assertAccessible } from './axe.ts';

/** See `accessibility.release.ts`. On a busy machine the master may also lose its quorum briefly. */
const OPTIONS = { bypassCSP: true, tolerated: /404|503|\/health' .* blocked by CORS|ERR_FAILED/ };
const ERROR = '<b>550</b> no such mailbox';

describe('consumers in the web UI', { skip }, () => {
  browserTest('are listed once expanded, and a dead letter can be retried', async (t) => {
    const { master } = await startCluster(t);
    const url = `${master.url}/consumers/mailer`;
    const pull = async (body: object) =>
      (await assertStatus('200 ok', post(`${url}/pull`, body, { prefer: 'wait=30' }))).messages;
    const tags = [1, 2, 3, 4, 5, 6].map((order) => ['paid', `order:${order}`]);
    await mustAppend(master, { messages: tags.map(([, order]) => `receipt for ${order}`), tags });
    const page = await open(t, master, { ...OPTIONS, mode: 'ok' });
    await page.row('receipt for order:6').waitFor();
    assert(!page.requests.includes('GET /consumers'));
    await page.click('#consumers-toggle');
    await page.until('#consumers', 'No consumers yet.');

    const settings = { tags: ['paid'], orderBy: 'order:', maxAttempts: 1, ackTimeoutMs: 600_000 };
    await assertStatus('201 ok', put(url, settings));
    const [first, second] = await pull({ max: 3 });
    await pull({ max: 0, nack: [first, second].map(({ id }) => ({ id, error: ERROR })) });
    const item = '[data-consumer="mailer"]';
    await page.until(item, /Backlog3In flight1Oldest[\d.]+ \w+Dead2/);
    await page.until(item, 'Tagged paid, ordered by "order:"');
    await page.until('#consumer-alert', 'mailer has 2 dead letters');
    await page.button('2 dead letters of mailer').click();
    await page.until('.dead-letters li', /Message 2, 1 attempt, appended .*\d\d:\d\d/);
    await page.until('.dead-letters li', `Retrypaidorder:2receipt for order:2${ERROR}`);
    await assertAccessible(page, 'dead letters');

    await page.button('Retry message 2').click();
    await page.until('#panel', 'Retried 1 message.');
    await page.until(item, /Backlog4In flight1Oldest.*Dead1/);
    await page.button('Retry message 2').waitFor({ state: 'detached' });
    await page.button('Retry message 1').waitFor();
    assert.equal((await pull({ max: 1 }))[0].seq, 2);

    const headers = { [MOCKED]: 'true' };
    await page.route('**/consumers', (route) => route.fulfill({ status: 404, headers, json: {} }));
    await page.until('#consumers', /Cannot list the consumers: .* These figures may be stale\./);
  });
});
