/** The web UI with `TOKENS_FILE`: the writers of messages, and tokens that are limited or revoked. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, type TestContext } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';
import { assertStatus, mustAppend, post, put, request } from '../../harness/support/http/client.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';

type Rights = Record<string, { role: string; reads?: string[] }>;

const PROBES = /40[03].*consumers\/-\/(retry|pull)/;
const LIMITED = 'This token may read only some tags, so it cannot use the web UI.';
const authOf = (name: string) => ({ authorization: `Bearer token-of-${name}` });

async function startNode(t: TestContext, rights: Rights) {
  const path = join(newDirectory(t), 'tokens.json');
  const setRights = (current: Rights) => {
    const entries = Object.entries(current).map(([name, entry]) => [
      name,
      { ...entry, sha256: [hash('sha256', `token-of-${name}`)] },
    ]);
    writeFileSync(`${path}.new`, JSON.stringify(Object.fromEntries(entries)));
    renameSync(`${path}.new`, path);
  };
  setRights(rights);
  const environment = { API_TOKEN: 'token-of-all', TOKENS_FILE: path };
  return { master: await processes.startRecovered(t, [], environment), setRights };
}

/** Billing has written message 1, which is a dead letter of the consumer `mailer`. */
async function startShop(t: TestContext) {
  const { master } = await startNode(t, {
    billing: { role: 'append' },
    shop: { role: 'append' },
    kim: { role: 'read' },
    ops: { role: 'admin' },
  });
  await mustAppend(master, { message: 'invoice', tags: ['paid'] }, authOf('billing'));
  await mustAppend(master, { message: 'reminder' }, authOf('billing'));
  await mustAppend(master, { message: 'receipt', tags: ['paid'] }, authOf('shop'));
  await mustAppend(master, { message: 'unsigned', tags: ['paid'] }, authOf('all'));
  const url = `${master.url}/consumers/mailer`;
  const auth = authOf('all');
  await assertStatus('201 ok', put(url, { tags: ['paid', '~by:billing'], maxAttempts: 1 }, auth));
  const { messages } = await assertStatus('200 ok', post(`${url}/pull`, { max: 1 }, auth));
  const nack = [{ id: messages[0].id, error: 'bounced' }];
  await assertStatus('200 ok', post(`${url}/pull`, { max: 0, nack }, auth));
  return master;
}

async function signIn(page: LogPage, name: string) {
  await page.enter('#token', `token-of-${name}`);
  await page.locator('#token-form').waitFor({ state: 'hidden' });
}

describe('named tokens in the web UI', { skip, concurrency: 2 }, () => {
  browserTest('show the writer of a message, which filters like a tag', async (t) => {
    const master = await startShop(t);
    const page = await open(t, master, { mode: 'ok', tolerated: PROBES });
    const listChips = (text: string) => page.row(text).locator('.chip').allTextContents();
    await signIn(page, 'shop');
    await page.row('unsigned').waitFor();
    assert.deepEqual(await listChips('invoice'), ['by billing', 'paid']);
    assert.deepEqual(await listChips('unsigned'), ['paid']);

    await page.row('invoice').getByText('by billing').click();
    await page.until('#filter-status', '2 messages written by billing');
    assert.equal(await page.inputValue('#filter-tags'), '~by:billing');
    await page
      .row('invoice')
      .getByText('paid')
      .click({ modifiers: ['Shift'] });
    await page.until('#filter-status', '1 message with paid and written by billing');

    await page.row('invoice').getByText('invoice').click();
    await page.until('#panel .writer', 'by billing');
    await page.until('#panel .message-states', /mailer.*dead/i);

    await page.compose('mine', undefined, 'acked');
    await page.row('mine').getByText('by shop').waitFor();
    const { body } = await request(`${master.url}/messages/5`, { headers: authOf('all') });
    assert.deepEqual([body.tags, body.by], [undefined, 'shop']);
  });

  browserTest("show a dead letter's writer, and enable the controls of each role", async (t) => {
    const { url } = await startShop(t);
    const page = await open(t, { url: `${url}/#consumer=mailer` }, { tolerated: PROBES });
    await signIn(page, 'kim');
    await page.getByText('Tagged paid and written by billing').last().waitFor();
    await page.locator('.dead-letters').getByText('by billing').click();
    await page.until('#consumer-dead', '1 pending message written by billing.');
    assert.deepEqual(await page.locator('.dead-letters .tag').allTextContents(), ['paid']);
    await page.until('#consumer-obstacle', /needs an admin token; .* the role read/);
    assert.equal(await page.button('Discard message 1').isEnabled(), false);

    await page.button('Use another token').first().click();
    await signIn(page, 'shop');
    await page.until('#consumer-dead', /Retrying needs an admin token; .* the role append/);
    assert.equal(await page.button('Discard message 1').isEnabled(), true);

    await page.button('Use another token').first().click();
    await signIn(page, 'ops');
    await page.button('Retry message 1').click();
    await page.until('#consumer-dead', 'Retried 1 message.');
  });

  browserTest('lead to the token form if they have `reads`, or are revoked', async (t) => {
    const reader = { role: 'read' };
    const limited = { role: 'read', reads: ['paid'] };
    const { master, setRights } = await startNode(t, { kim: limited, lee: reader, max: reader });
    const page = await open(t, master, { mode: 'ok', tolerated: /40[13]/ });
    await page.enter('#token', 'token-of-kim');
    await page.until('#token-note', LIMITED);
    const protectedRequests = page.requests.filter((line) => !/^GET \/(health)?$/.test(line));
    assert.deepEqual(protectedRequests, ['GET /messages']);

    await signIn(page, 'lee');
    setRights({ max: reader });
    await page.until('#token-note', 'It may have been revoked.');
    assert.doesNotMatch(await page.innerText('body'), /API_TOKEN/);

    await signIn(page, 'max');
    setRights({ max: limited });
    await page.until('#token-note', LIMITED);
    assert.equal(await page.isVisible('#token'), true);
  });
});
