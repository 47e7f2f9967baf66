/** The view of one consumer: its URL, figures, pause, reset and dead letters. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import { assertStatus, mustAppend, post, put, request } from '../support/http/client.ts';
import { startCluster } from '../support/nodes/local.ts';
import { range } from '../support/range.ts';
import { assertAccessible } from './axe.ts';
import { browserTest, MOCKED, open, skip } from './browser.ts';
import { shopEvents } from './shop.ts';

/** See `accessibility.test.ts`. */
const OPTIONS = { bypassCSP: true, tolerated: /400|503|\/health' .* blocked by CORS|ERR_FAILED/ };

/** Opens the view of a consumer that has been delivered all of `count` messages. */
async function openMailer(t: TestContext, count: number) {
  const { master } = await startCluster(t, { count: 0 });
  const url = `${master.url}/consumers/mailer`;
  await mustAppend(master, shopEvents(range(1, count)));
  await assertStatus('201 ok', put(url, { maxAttempts: 1, ackTimeoutMs: 600_000 }));
  const pull = async (body: object): Promise<{ id: string; idempotencyKey: string }[]> =>
    (await assertStatus('200 ok', post(`${url}/pull`, body))).messages;
  const delivered = await pull({ max: count });
  const page = await open(t, { url: `${master.url}/#consumer=mailer` }, OPTIONS);
  const status = async () => (await request(url)).body;
  return { page, url, pull, status, delivered, ids: delivered.map(({ id }) => id) };
}

describe("a consumer's view", { skip, concurrency: 2 }, () => {
  browserTest('has a URL, charts its progress, and pauses with the keyboard', async (t) => {
    const { page, url, pull, status, ids } = await openMailer(t, 5);
    await page.until('#consumer-figures', 'In flight5');
    await pull({ max: 0, ack: ids.slice(0, 4), snooze: [{ id: ids[4], retryMs: 600_000 }] });
    await page.until('#consumer-figures', /Backlog1.*Delayed1.*In flight0.*Acknowledged4/);
    await page.getByRole('img', { name: /^Throughput: (?!0 )[\d.]+ per second/ }).waitFor();
    await page.getByRole('img', { name: 'Backlog: backlog: 1, delayed: 1' }).waitFor();

    // The title has the focus.
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await page.until('#consumer-badges', 'paused');
    await page.until('#consumer-outcome', 'Paused mailer.');
    assert.equal((await status()).paused, true);
    await page.keyboard.press('Enter');
    await page.until('#consumer-badges', 'waiting');
    assert.equal((await status()).paused, false);

    await page.click('#consumer-back');
    await page.until('#rows tr', 'order:10402');
    await page.getByRole('link', { name: 'mailer' }).click();
    await page.until('#consumer-title', 'mailer');
    await page.goBack();
    await page.until('#rows tr', 'order:10402');
    await page.goForward();
    await assertStatus('200 ok', request(url, { method: 'DELETE' }));
    await page.until('#consumer-problem', 'No consumer has this name.');
    assert.equal(await page.isVisible('#consumer-reset'), false);
  });

  browserTest('resets once, after it has shown how many messages are affected', async (t) => {
    const { page, pull, status, delivered, ids } = await openMailer(t, 10);
    await pull({ max: 0, ack: ids.slice(0, 8) });
    await page.click('#consumer-reset');
    await page.until('#reset-preview', '10 messages will be delivered again.');
    // Enter in a field does not confirm.
    await page.keyboard.press('Enter');
    await assertAccessible(page, 'reset dialog');
    await page.getByLabel('the end of the log').check();
    await page.until('#reset-preview', /^0 messages will be.*\n2 messages will be skipped/);
    await page.fill('[name="since"]', 'never');
    await page.until('#reset-preview', 'must be a time');
    await page.fill('[name="seq"]', '12');
    await page.until('#reset-preview', 'Enter a seq from 1 to 11.');
    assert.equal(await page.isDisabled('dialog [type="submit"]'), true);
    await page.keyboard.press('Escape');
    assert.equal(await page.evaluate('document.activeElement.id'), 'consumer-reset');
    assert(!page.requests.includes('POST /consumers/mailer/reset'));

    await page.keyboard.press('Enter');
    await page.fill('dialog[open] [name="seq"]', '7');
    await page.getByLabel('Use new idempotency keys').check();
    await page.until('#reset-preview', /^4 messages will be delivered again.\n.*at seq 7/);
    const loseResponse: Parameters<typeof page.route>[1] = async (route) => {
      await route.fetch();
      await route.abort();
    };
    await page.route('**/reset', loseResponse, { times: 1 });
    await page.click('dialog [type="submit"]');
    await page.until('dialog', 'The reset is not confirmed: no response');
    const [again] = await pull({ max: 1 });
    assert.notEqual(again?.idempotencyKey, delivered[6]?.idempotencyKey);
    await page.click('dialog [type="submit"]');
    await page.until('#consumer-outcome', 'Reset to seq 7.');
    const { backlog, inFlight } = await status();
    assert.deepEqual({ backlog, inFlight }, { backlog: 3, inFlight: 1 });
  });

  browserTest('pages through dead letters, and retries or discards one or all', async (t) => {
    const { page, pull, status, ids } = await openMailer(t, 125);
    const fail = (failed: string[]) =>
      pull({ max: 0, nack: failed.map((id) => ({ id, error: 'bounced' })) });
    const confirm = () => page.click('dialog[open] [type="submit"]');
    await fail(ids.slice(0, 2));
    await page.button('Retry message 2').waitFor();
    await assertAccessible(page, 'consumer with dead letters');
    await page.button('Retry all').click();
    await page.until('#consumer-dead', /No dead letters.*Retried 2 messages/);

    await fail(ids.slice(2));
    await page.button('Next').click();
    await page.button('Discard message 23').click();
    await confirm();
    await page.until('#consumer-dead', /122 dead letters.*page 2.*Discarded message 23/);
    await page.button('Previous').click();
    await page.button('Retry message 3').click();
    await page.until('#consumer-dead', '121 dead letters');
    await page.button('Discard all').click();
    await page.button('Cancel').click();
    assert.equal((await status()).dead, 121);
    await page.button('Discard all').click();
    await page.until('dialog[open]', 'Discard 121 dead letters?');
    await confirm();
    await page.until('#consumer-dead', /No dead letters.*Discarded 121 messages/);
    const { dead, backlog, acked } = await status();
    assert.deepEqual({ dead, backlog, acked }, { dead: 0, backlog: 3, acked: 122 });
  });

  browserTest('shows the worst fact in the list, and no pause on an older node', async (t) => {
    const { page, status } = await openMailer(t, 1);
    const idle = { ...(await status()), inFlight: 0, lagMs: 0 };
    const late = { backlog: 9, lagMs: 47 * 60_000 };
    const facts = {
      '1 dead letter, bad': { dead: 1, lagMs: late.lagMs },
      '2 dead letters, bad': { ...late, dead: 2, paused: true },
      'paused, warn': { ...late, paused: true },
      'behind, warn': { ...late, inFlight: 1 },
      'processing, busy': { inFlight: 1, lagMs: 20 },
      'waiting, busy': { backlog: 9, delayed: 9 },
      'idle, good': { name: 'mailer', paused: undefined, delayed: undefined, acked: undefined },
    };
    const consumers = Object.values(facts).map((fact, i) => ({ ...idle, name: `c${i}`, ...fact }));
    const headers = { [MOCKED]: 'true' };
    await page.route('**/consumers', (route) => route.fulfill({ headers, json: { consumers } }));
    await page.until('[data-consumer="c0"]', '47 min');
    const badges = `[...document.querySelectorAll('#consumer-list .consumer-state')]
      .map(({ textContent, dataset }) => textContent + ', ' + dataset.tone)`;
    assert.deepEqual(await page.evaluate(badges), Object.keys(facts));
    await page.until('#consumer-obstacle', 'older version without pause and reset');
    assert.equal(await page.isDisabled('#consumer-pause'), true);
  });
});
