/** An action on a consumer applies to what was shown, and its outcome is reported as far as it is known. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import type { Page } from 'playwright-core';
import { assertStatus, mustAppend, request } from '../../harness/support/http/client.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';
import { PROXY_ERRORS, startFailingProxy } from './failing-proxy.ts';
import { CONFIRM, MAILER_VIEW, startMailer } from './mailer.ts';

async function openMailer(t: TestContext, count: number, settings: object = {}) {
  const mailer = await startMailer(t, count, settings);
  const proxy = await startFailingProxy(t, mailer.master);
  const tolerated = new RegExp(`${PROXY_ERRORS.source}|status of 404`);
  const page = await open(t, { url: proxy.url + MAILER_VIEW }, { tolerated });
  await page.until('#consumer-figures', `Dead${count}`);
  return { ...mailer, proxy, page };
}

/** Keeps the view as it is, by failing its polls. The returned function ends that. */
async function freezeView(page: Page) {
  const headers = { [MOCKED]: 'true' };
  await page.route('**/consumers', (route) => route.fulfill({ status: 503, headers, json: {} }));
  await page.locator('#consumer-problem', { hasText: 'may be stale' }).waitFor();
  return () => page.unroute('**/consumers');
}

describe('the actions on a consumer', { skip, concurrency: 3 }, () => {
  browserTest('discard nothing if the counted dead letters were replaced', async (t) => {
    const { page, send, addDead, counts } = await openMailer(t, 44);
    await page.button('Discard all').click();
    await page.until('dialog[open]', 'Discard 44 dead letters?');
    await send('retry', {});
    await send('pull', { max: 44 });
    await addDead(3);
    await page.click(CONFIRM);
    await page.until('#consumer-dead', 'Nothing was changed.');
    assert.deepEqual(await counts(), { dead: 3, backlog: 0, acked: 0 });
  });

  browserTest('keep dead letters that were retried and died again', async (t) => {
    const { page, send, fail, addDead, counts } = await openMailer(t, 250);
    await page.button('Discard all').click();
    await page.until('dialog[open]', 'Discard 250 dead letters?');
    await send('retry', { seqs: [1, 130, 250] });
    await fail(3);
    await addDead(2);
    await page.click(CONFIRM);
    await page.until('#consumer-dead', 'Discarded 247 messages. The other 3 had changed');
    assert.deepEqual(await counts(), { dead: 5, backlog: 0, acked: 247 });
  });

  browserTest('list large dead letters in smaller pages', async (t) => {
    const { page, master, fail } = await openMailer(t, 20);
    const limits: string[] = [];
    for (let i = 0; i < 2; i++) {
      await mustAppend(master, { message: 'x'.repeat(500_000) });
      await fail(1);
    }
    for (let i = 0; i < 100; i++) await mustAppend(master, { message: 'small' });
    await fail(100);
    page.on('request', (sent) =>
      limits.push(/pending\?from=121&limit=(\d+)/.exec(sent.url())?.[1] ?? ''),
    );
    await page.button('Discard all').click();
    await page.until('dialog[open]', 'Discard 122 dead letters?');
    assert.deepEqual(limits.filter(Boolean), ['8']);
  });

  browserTest('do not retry a row or a list that has changed since it was shown', async (t) => {
    const { page, send, fail, counts } = await openMailer(t, 3);
    await page.button('Retry message 1').waitFor();
    await freezeView(page);
    await send('retry', { seqs: [1, 2] });
    await fail(1);
    await page.button('Retry all').click();
    await page.until('dialog[open]', 'Retry 2 dead letters?');
    assert.equal((await counts()).dead, 2);
    await page.button('Cancel').click();

    await send('retry', { seqs: [3] });
    await fail(2);
    await page.button('Retry message 3').click();
    await page.until('#consumer-dead', 'message 3 was retried, reset or discarded meanwhile');
    assert.equal((await counts()).dead, 3);
  });

  browserTest('are not confirmed after a lost response, until the state shows', async (t) => {
    const { page, proxy, counts } = await openMailer(t, 2);
    await page.button('Retry message 1').waitFor();
    const thaw = await freezeView(page);
    proxy.failNext(/^POST .*mailer\/pause/, 502);
    await page.click('#consumer-pause');
    await page.until('#consumer-outcome', 'Pausing is not confirmed');
    await thaw();
    await page.until('#consumer-badges', 'paused');
    await page.locator('#consumer-outcome:empty').waitFor({ state: 'attached' });

    const note = page.locator('#consumer-dead [role="status"]:empty');
    proxy.failNext(/^POST .*mailer\/retry/, 504);
    await page.untilShownBy(/The retry is not confirmed/, () =>
      page.button('Retry message 1').click(),
    );
    await note.waitFor({ state: 'attached' });
    proxy.failNext(/^POST .*mailer\/pull/, 'truncated');
    await page.button('Discard message 2').click();
    await page.untilShownBy(/Discarding is not confirmed/, () => page.click(CONFIRM));
    await note.waitFor({ state: 'attached' });
    assert.deepEqual(await counts(), { dead: 0, backlog: 1, acked: 1 });
  });

  browserTest('report how many were discarded before a failure', async (t) => {
    const { page, proxy, counts } = await openMailer(t, 30);
    await page.button('Discard all').click();
    await page.until('dialog[open]', 'Discard 30 dead letters?');
    proxy.failNext(/from=21&limit=10&/, 502);
    await page.click(CONFIRM);
    await page.until('#consumer-dead', /Discarding failed: .* Discarded 20 of 30 before that\./);
    assert.equal((await counts()).dead, 10);
  });
});

describe("a consumer's status", { skip }, () => {
  browserTest('has exact settings, and no count once the consumer is deleted', async (t) => {
    const { page, url } = await openMailer(t, 0, { delayMs: 9_000_000, retryMs: 1250 });
    await page.until('#consumer-settings', 'Delay150 minFirst retry delay1,250 ms');
    await page.button('0 dead letters of mailer').click();
    await page.until('#panel', 'No dead letters.');
    await assertStatus('200 ok', request(url, { method: 'DELETE' }));
    await page.until('#panel', 'It may have been deleted.');
  });
});
