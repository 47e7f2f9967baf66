/** The view of one consumer: its URL, figures, pause, reset and dead letters. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import { assertStatus, mustAppend, post, put, request } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';
import { assertAccessible } from './axe.ts';
import { shopEvents } from './shop.ts';

/** See `accessibility.release.ts`. */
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
  const view = { url: `${master.url}/#consumer=mailer` };
  const page = await open(t, view, { ...OPTIONS, timezoneId: 'Asia/Kolkata' });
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
    await page.keyboard.press('Enter');
    await page.until('#consumer-outcome', 'Paused mailer.');
    await assertStatus('200 ok', post(`${url}/resume`, {}));
    await page.until('#consumer-badges', 'waiting');
    assert.equal(await page.textContent('#consumer-outcome'), '');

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
    await page.until(
      '#reset-preview',
      /^Warning: 2 messages will be skipped unfinished.\nThe consumer/,
    );
    await page.until('#reset-preview[data-kind="bad"] strong', '2 messages will be skipped');
    await page.fill('[name="since"]', '2020-02-03 4:05');
    await page.until('#reset-preview[data-kind=""]', 'seq 1, the first since 3 Feb 2020, 04:05:00');
    await page.fill('[name="since"]', 'never');
    await page.until('#reset-preview', /^This is not a valid time. Enter a time, such as/);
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
    await page.until('#consumer-dead', /122 dead letters.*page 2 of 7.*Discarded message 23/);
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

  browserTest('does not discard a message that was retried during the confirmation', async (t) => {
    const { page, url, pull, status, ids } = await openMailer(t, 1);
    await pull({ max: 0, nack: [{ id: ids[0] }] });
    await page.button('Discard message 1').click();
    await assertStatus('200 ok', post(`${url}/retry`, {}));
    await page.click('dialog[open] [type="submit"]');
    await page.until('#consumer-dead', 'message 1 was retried, reset or discarded meanwhile');
    const { backlog, acked } = await status();
    assert.deepEqual({ backlog, acked }, { backlog: 1, acked: 0 });
  });

  browserTest(
    'collapses a stack trace, and leaves an emptied page for the one before',
    async (t) => {
      const { page, pull, ids } = await openMailer(t, 41);
      const error = ['Error: bounced', ...range(1, 9).map((i) => `    at step${i}`)].join('\n');
      await pull({ max: 0, nack: ids.map((id) => ({ id, error })) });
      for (const number of [1, 2]) {
        await page.until('#consumer-dead', `page ${number} of 3`);
        await page.button('Next').click();
      }
      await page.button('Retry message 41').waitFor();
      assert.equal(
        await page.innerText('.dead-error'),
        'Error: bounced\n    at step1\n    at step2…',
      );
      await page.button('Show the whole error').click();
      assert.equal(await page.innerText('.dead-error'), error);
      await page.button('Retry message 41').click();
      await page.button('Retry message 21').waitFor();
      await page.until('#consumer-dead', 'page 2 of 2');
    },
  );

  browserTest(
    'shows what a reset does to dead letters, and clears outdated outcomes',
    async (t) => {
      const { page, pull, ids } = await openMailer(t, 4);
      const readOutcome = () => page.textContent('#consumer-dead [role="status"]');
      const discard = async (seq: number, left: string) => {
        await page.button(`Discard message ${seq}`).click();
        await page.click('dialog[open] [type="submit"]');
        await page.until('#consumer-dead', new RegExp(`${left}.*Discarded message ${seq}`));
      };
      await pull({ max: 0, nack: [{ id: ids[0] }] });
      await discard(1, 'No dead letters');
      await pull({ max: 0, nack: ids.slice(1).map((id) => ({ id })) });
      await page.until('#consumer-dead', '3 dead letters');
      assert.equal(await readOutcome(), '');

      await discard(2, '2 dead letters');
      await page.click('#consumer-reset');
      await page.until('#reset-preview', 'Its dead letters are delivered again.');
      await page.fill('[name="seq"]', '4');
      await page.until(
        '#reset-preview',
        'before seq 4 are dropped; the others are delivered again.',
      );
      await page.getByLabel('the end of the log').check();
      await page.until('#reset-preview', 'Its dead letters are dropped.');
      await assertAccessible(page, 'reset dialog with a warning');
      await page.click('dialog[open] [type="submit"]');
      await page.until('#consumer-outcome', 'Reset to the end');
      assert.equal(await readOutcome(), '');
    },
  );

  browserTest('shows the badges in the list without the figures of a master', async (t) => {
    const { page, status } = await openMailer(t, 1);
    const {
      readyLagMs,
      lastPullAgoMs,
      retrying,
      rateLimited,
      retentionUsed,
      retentionWaits,
      ...copy
    } = await status();
    const idle = { ...copy, inFlight: 0, lagMs: 0, oldestUnfinishedMs: 0 };
    const late = { backlog: 9, lagMs: 47 * 60_000 };
    const facts = {
      'stopped, bad; 10,000 dead letters, bad': {
        dead: 10_000,
        stopped: 'the consumer has 10000 dead letters',
      },
      '1 dead letter, bad': { dead: 1, lagMs: late.lagMs, oldestUnfinishedMs: late.lagMs },
      '2 dead letters, bad; paused, warn': { dead: 2, paused: true },
      'behind, warn': { ...late, inFlight: 1 },
      'processing, busy': { inFlight: 1, lagMs: 20 },
      'waiting, busy': { backlog: 9, delayed: 9 },
      'idle, good': { name: 'mailer' },
    };
    const consumers = Object.values(facts).map((fact, i) => ({ ...idle, name: `c${i}`, ...fact }));
    const headers = { [MOCKED]: 'true' };
    await page.route('**/consumers', (route) => route.fulfill({ headers, json: { consumers } }));
    await page.until('[data-consumer="c0"]', /Stopped at 10,000 dead letters.*or discarded/);
    await page.until('[data-consumer="c1"]', 'Oldest47 min');
    await page.until('#consumer-figures', 'Ready lag–');
    const badges = `[...document.querySelectorAll('#consumer-list .consumer-badges')].map(({ children }) =>
      [...children].map(({ textContent, dataset }) => textContent + ', ' + dataset.tone).join('; '))`;
    assert.deepEqual(await page.evaluate(badges), Object.keys(facts));
  });
});
