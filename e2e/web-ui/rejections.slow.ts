/** A rejection is on the screen, in plain words, until it has been read. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import {
  FAST,
  startCluster,
  startElected,
  startMaster,
} from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';
import { PROXY_ERRORS } from './failing-proxy.ts';
import { CONFIRM, MAILER_VIEW, startMailer } from './mailer.ts';

const NODE_DOWN = { mode: 'ok', tolerated: /ERR_|Failed to load|\/health/ };
const PHONE = { width: 390, height: 720 };
const OUTCOME = '#consumer-dead [role="status"]';
/** One message, which fails once and is ready again at once. */
const RETRYING = { maxAttempts: 5, retryMs: 0, ackTimeoutMs: 600_000 };

async function openDiscardOfRetrying(page: LogPage) {
  await page.getByLabel('All', { exact: true }).check();
  await page.button('Discard message 1').click();
}

/** Lets a minute pass in the page, with all its timers. */
async function skipMinute(page: LogPage) {
  await page.clock.install();
  await page.clock.fastForward(60_000);
  await page.waitForResponse('**/consumers');
  await page.waitForResponse('**/consumers');
}

function untilOnScreen(page: LogPage, selector: string) {
  return waitFor(`${selector} to be on the screen`, async () => {
    const box = await page.locator(selector).boundingBox();
    return box !== null && box.y >= 0 && box.y + box.height <= PHONE.height + 1;
  });
}

describe('a failed write in the web UI', { skip, concurrency: 3 }, () => {
  browserTest('stays after a worker has pulled the message of a rejected discard', async (t) => {
    const { master, send } = await startMailer(t, 1, RETRYING);
    const page = await open(t, { url: master.url + MAILER_VIEW });
    await openDiscardOfRetrying(page);
    await send('pull', { max: 1 });
    await page.click(CONFIRM);
    await page.until('.dead-letters .consumer-state', 'in flight');
    await skipMinute(page);
    assert.match(await page.innerText(OUTCOME), /^Discarding failed: message 1 changed its state/);
  });

  browserTest("stays unconfirmed if the message's change may be a worker's", async (t) => {
    const { master, send } = await startMailer(t, 1, RETRYING);
    const page = await open(t, { url: master.url + MAILER_VIEW }, { tolerated: PROXY_ERRORS });
    await page.route('**/mailer/pull', (route) =>
      route.fulfill({ status: 502, headers: { [MOCKED]: 'true' } }),
    );
    await openDiscardOfRetrying(page);
    await page.click(CONFIRM);
    await page.until(OUTCOME, 'Discarding is not confirmed');
    await send('pull', { max: 1 });
    await page.until('.dead-letters .consumer-state', 'in flight');
    await skipMinute(page);
    assert.match(await page.innerText(OUTCOME), /^Discarding is not confirmed/);
  });

  browserTest('is scrolled onto the screen of a phone', async (t) => {
    const { master, send } = await startMailer(t, 20);
    const page = await open(t, master, { viewport: PHONE, tolerated: /status of 400/ });
    await page.click('#more-open');
    await page.click('#cluster-toggle');
    await page.fill('#tags', 'x'.repeat(1000));
    await page.enter('#text', 'rejected');
    await page.until('#composer-note', 'Nothing was appended.');
    await untilOnScreen(page, '#composer-note');

    await page.goto(master.url + MAILER_VIEW);
    await page.button('Discard message 20').click();
    await send('retry', { seqs: [20] });
    await page.click(CONFIRM);
    await page.until(OUTCOME, 'Nothing was changed.');
    await untilOnScreen(page, OUTCOME);
  });

  browserTest('stays in the list with its text if the next message is being typed', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const page = await open(t, master, { mode: 'ok', tolerated: /status of 507/ });
    const typed = Promise.withResolvers<void>();
    const json = { type: '/problems/log-full', title: 'The log is full' };
    await page.route('**/messages', async (route) => {
      await typed.promise;
      await route.fulfill({ status: 507, headers: { [MOCKED]: 'true' }, json });
    });
    for (const text of ['first', 'second']) await page.enter('#text', text);
    await page.keyboard.type('thi');
    typed.resolve();
    await page.until('#outbox li', 'second not appended. The log is full.');
    await page.keyboard.type('rd');
    assert.match(await page.innerText('#outbox'), /^first not appended.*second not appended/s);
    assert.equal(await page.inputValue('#text'), 'third');
  });

  browserTest('is not sent by Enter while the button is disabled', async (t) => {
    const { master, s1, s2 } = await startCluster(t);
    const page = await open(t, master, NODE_DOWN);
    await master.stop();
    await page.locator('#append:disabled').waitFor();
    await page.enter('#text', 'later');
    await startMaster(t, [s1.port, s2.port], { ...FAST, PORT: master.port });
    await page.untilMode('ok');
    assert.equal(await page.textContent('#composer-note'), '');
    assert(!page.requests.includes('POST /messages'));
    await page.press('#text', 'Enter');
    await page.untilAppend('later', 'acked');
  });

  browserTest('is one plain sentence if two of three members are down', async (t) => {
    const [, master, first, second] = await startElected(t);
    const page = await open(t, first, NODE_DOWN);
    await Promise.all([master, second].map((member) => member.kill()));
    await page.untilStatus('No quorum');
    await page.enter('#text', 'rejected');
    await page.until('#composer-note', 'Nothing was appended.');
    assert.equal(
      await page.textContent('#composer-note'),
      'Nothing was appended. There is no master until a majority of the members is up and has elected one',
    );
    assert.equal(await page.inputValue('#text'), 'rejected');
  });
});
