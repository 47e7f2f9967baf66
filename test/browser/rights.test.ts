/** The append form and the dead letters with a token that lacks a right. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { assertStatus, mustAppend, post, put } from '../support/http/client.ts';
import { startCluster } from '../support/nodes/local.ts';
import { browserTest, open, skip } from './browser.ts';

const TOKENS = { API_TOKEN: 'may-all', APPEND_TOKEN: 'may-append', READ_TOKEN: 'may-read' };
const AUTH = { authorization: 'Bearer may-all' };
const DEAD = '{"total":10.10,"id":1234567890123456789}';

describe('the web UI with a token that lacks a right', { skip }, () => {
  browserTest('reports the 403 once, keeps reading, and offers another token', async (t) => {
    const { master } = await startCluster(t, { count: 0, master: TOKENS });
    await mustAppend(master, { message: DEAD }, AUTH);
    const url = `${master.url}/consumers/mailer`;
    await assertStatus('201 ok', put(url, { maxAttempts: 1, ackTimeoutMs: 600_000 }, AUTH));
    const { messages } = await assertStatus('200 ok', post(`${url}/pull`, { max: 1 }, AUTH));
    const nack = [{ id: messages[0].id, error: 'bounced' }];
    await assertStatus('200 ok', post(`${url}/pull`, { max: 0, nack }, AUTH));
    const page = await open(t, master, { mode: 'ok', tolerated: /403/ });
    const posts = () => page.requests.filter((line) => line.startsWith('POST'));
    const useToken = async (token: string) => {
      await page.enter('#token', token);
      await page.locator('#token-form').waitFor({ state: 'hidden' });
    };

    await useToken('may-read');
    await page.submit('mine');
    await page.until('#composer-note', /^Nothing was appended.*needs APPEND_TOKEN.*got READ_TOKEN/);
    assert.equal(await page.inputValue('#text'), 'mine');
    await mustAppend(master, { message: 'theirs' }, AUTH);
    await page.row('theirs').waitFor();
    assert.equal(await page.isVisible('#token-form'), false);
    assert.equal(await page.locator('#outbox li').count(), 0);
    assert.deepEqual(posts(), ['POST /messages']);

    await page.button('Use another token').click();
    await useToken('may-append');
    assert.equal(await page.textContent('#composer-note'), '');
    await page.click('#append');
    await page.untilAppend('mine', 'acked');

    await page.click('#consumers-toggle');
    await page.button('1 dead letter of mailer').click();
    assert.equal(await page.textContent('.dead-letters .json'), DEAD);
    await page.button('Retry message 1').click();
    await page.until('#panel', /The retry failed.*needs API_TOKEN; got APPEND_TOKEN/);
    assert.equal(await page.isVisible('#token-form'), false);
    await page.button('Use another token').click();
    await useToken('may-all');
    await page.button('Retry message 1').click();
    await page.until('#panel', 'Retried 1 message.');
    assert.deepEqual(posts().slice(2), Array(2).fill('POST /consumers/mailer/retry'));
  });
});
