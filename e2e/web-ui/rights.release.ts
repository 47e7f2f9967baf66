/** The append form and the controls of a consumer with a token that lacks a right. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { assertStatus, mustAppend, post, put } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';

const TOKENS = { API_TOKEN: 'may-all', APPEND_TOKEN: 'may-append', READ_TOKEN: 'may-read' };
const AUTH = { authorization: 'Bearer may-all' };
const DEAD = '{"total":10.10,"id":1234567890123456789}';

async function useToken(page: LogPage, token: string) {
  await page.enter('#token', token);
  await page.locator('#token-form').waitFor({ state: 'hidden' });
}

describe('the web UI with a token that lacks a right', { skip }, () => {
  browserTest('reports the 403 once, keeps reading, and offers another token', async (t) => {
    const { master } = await startCluster(t, { count: 0, master: TOKENS });
    const page = await open(t, master, { mode: 'ok', tolerated: /403/ });
    const posts = () => page.requests.filter((line) => line.startsWith('POST'));

    await useToken(page, 'may-read');
    await page.submit('mine');
    await page.until('#composer-note', /^Nothing was appended.*needs APPEND_TOKEN.*got READ_TOKEN/);
    assert.equal(await page.inputValue('#text'), 'mine');
    await mustAppend(master, { message: 'theirs' }, AUTH);
    await page.row('theirs').waitFor();
    assert.equal(await page.isVisible('#token-form'), false);
    assert.equal(await page.locator('#outbox li').count(), 0);
    assert.deepEqual(posts(), ['POST /messages']);

    await page.button('Use another token').click();
    await useToken(page, 'may-append');
    assert.equal(await page.textContent('#composer-note'), '');
    await page.click('#append');
    await page.untilAppend('mine', 'acked');
  });

  browserTest('disables the controls of a consumer, and names the token they need', async (t) => {
    const { master } = await startCluster(t, { count: 0, master: TOKENS });
    await mustAppend(master, { message: DEAD }, AUTH);
    const url = `${master.url}/consumers/mailer`;
    await assertStatus('201 ok', put(url, { maxAttempts: 1, ackTimeoutMs: 600_000 }, AUTH));
    const { messages } = await assertStatus('200 ok', post(`${url}/pull`, { max: 1 }, AUTH));
    const nack = [{ id: messages[0].id, error: 'bounced' }];
    await assertStatus('200 ok', post(`${url}/pull`, { max: 0, nack }, AUTH));
    const view = { url: `${master.url}/#consumer=mailer` };
    const page = await open(t, view, {
      mode: 'ok',
      tolerated: /40[03].*consumers\/-\/(retry|pull)/,
    });
    const findEnabled = async () => {
      const names = ['Pause', 'Replay…', 'Reset…', 'Retry message 1', 'Discard message 1'];
      const states = await Promise.all(names.map((name) => page.button(name).isEnabled()));
      return names.filter((_, i) => states[i]);
    };

    await useToken(page, 'may-read');
    await page.until(
      '#consumer-obstacle',
      "needs an admin token; this tab's token has the role read",
    );
    assert.equal(await page.textContent('.dead-letters .json'), DEAD);
    assert.deepEqual(await findEnabled(), []);
    await page.until(
      '#consumer-dead',
      'Retrying needs an admin token. Discarding needs an append token;',
    );
    const reason = await page.button('Discard message 1').getAttribute('title');
    assert.match(String(reason), /^Discarding needs an append token/);

    await page.button('Use another token').first().click();
    await useToken(page, 'may-append');
    await page.until('#consumer-dead', /Retrying needs an admin token; .* the role append/);
    assert.deepEqual(await findEnabled(), ['Discard message 1']);

    await page.button('Use another token').first().click();
    await useToken(page, 'may-all');
    await page.button('Retry message 1').click();
    await page.until('#consumer-dead', 'Retried 1 message.');
    assert.equal(await page.isEnabled('#consumer-pause'), true);
    assert.equal(await page.textContent('#consumer-obstacle'), '');
  });
});
