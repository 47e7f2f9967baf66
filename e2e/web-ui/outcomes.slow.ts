/** The web UI reports what is known about an append: behind a failing proxy, in a failover, and in other tabs. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { messages, mustAppend, setFaults } from '../../harness/support/http/client.ts';
import { startCluster, startElected } from '../../harness/support/nodes/local.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { NEVER_MS } from '../../harness/support/time.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { PROXY_ERRORS, startFailingProxy } from './failing-proxy.ts';

describe('the outcome of an append in the web UI', { skip, concurrency: 2 }, () => {
  browserTest('is unknown if a proxy fails after forwarding, and a retry is safe', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const proxy = await startFailingProxy(t, master);
    const page = await open(t, proxy, { mode: 'ok', tolerated: PROXY_ERRORS });
    const texts: string[] = [];
    for (const failure of [502, 504, 200, 'truncated'] as const) {
      const text = `after ${failure}`;
      texts.push(text);
      proxy.failNext(/^POST \/messages/, failure);
      await page.enter('#text', text);
      await page.until('#outbox li', new RegExp(`${text} .*may be in the log`));
      assert.equal(await page.textContent('#composer-note'), '');
      await page.press('#text', 'Enter');
      await page.button('Retry safely').click();
      await page.row(text).getByText('was already in the log').waitFor();
    }
    assert.deepEqual(await messages(master), texts);
  });

  browserTest('waits for the new master, or is reported as lost with w=1', async (t) => {
    const [, old, ...others] = await startElected(t, SHORT_ELECTION_TIMEOUT);
    await mustAppend(old, { message: 'before', w: 'all' });
    const tolerated = /\/health|50[34]|404/;
    const page = await open(t, old, { mode: 'ok', tolerated });
    // Only the old master stores these two, however long the test takes to take it down.
    for (const other of others) await setFaults(other, { errorRate: 1 });
    await page.compose('fragile', '1', 'acked');
    await page.compose('first', 'majority', 'waiting');
    await page.button(`Take down ${old.id}`).click();
    await page.until('#facts', new RegExp(`live from (?!${old.id})`));
    await page.submit('second', 'majority');
    for (const other of others) await setFaults(other, { errorRate: 0 });
    for (const text of ['first', 'second']) await page.untilAppend(text, 'acked');
    await page.until('#outbox li', /fragile lost in the failover: w=1 is acknowledged once/);
    assert.equal(await page.locator('#log [data-state="failed"]').count(), 1);
    assert.doesNotMatch(await page.innerText('body'), /nothing was appended/i);
    await page.button('Retry safely').click();
    await page.row('fragile').getByText('was not in the log; appended now').waitFor();
    await page.until('#facts', /^4 messages/);
  });

  browserTest('is shown as waiting in other tabs and in another browser', async (t) => {
    const { master, s2 } = await startCluster(t, { master: { FAULT_INJECTION: true } });
    const sender = await open(t, master, { mode: 'ok' });
    await setFaults(s2, { delayMs: NEVER_MS });
    // More than the two that keep a request open.
    for (let i = 1; i <= 3; i += 1) await sender.compose(`waits ${i}`, 'all', 'waiting');
    const tab = await open(t, master, { sameBrowserAs: sender });
    const otherBrowser = await open(t, master);
    await tab.untilAppend('waits 3w=3 waits for s2', 'waiting');
    for (const page of [sender, tab]) await page.untilStatus('3 clients waiting');
    for (const i of [1, 2]) await otherBrowser.untilAppend(`waits ${i}w=3 waits for s2`, 'waiting');
    await tab.compose('passes', 'majority', 'acked');
    await sender.goto('about:blank');
    for (const page of [tab, otherBrowser])
      await page.locator('#rows [data-state="waiting"]').first().waitFor({ state: 'detached' });
  });

  browserTest('is not shared again by a tab that gets an update while it leaves', async (t) => {
    const { master, s2 } = await startCluster(t, { master: { FAULT_INJECTION: true } });
    const sender = await open(t, master, { mode: 'ok' });
    await setFaults(s2, { delayMs: NEVER_MS });
    await sender.compose('waits', 'all', 'waiting');
    const tab = await open(t, master, { sameBrowserAs: sender });
    await tab.untilAppend('waits', 'waiting');
    await sender.evaluate("dispatchEvent(new Event('pagehide'))");
    await tab.compose('passes', 'majority', 'acked');
    await sender.row('passes').waitFor();
    await tab.locator('#rows [data-state="waiting"]').waitFor({ state: 'detached' });

    // The browser restores the page from its back/forward cache.
    await sender.evaluate("dispatchEvent(new Event('pageshow'))");
    await tab.compose('passes too', 'majority', 'acked');
    await tab.untilAppend('waits', 'waiting');
  });

  browserTest(
    'stays in sight while it waits, although new messages displace its row',
    async (t) => {
      const { master, s2 } = await startCluster(t);
      const page = await open(t, master, { mode: 'ok' });
      await setFaults(s2, { errorRate: 1 });
      await page.compose('mine', 'all', 'waiting');
      await mustAppend(master, { messages: Array(100).fill('theirs'), w: 1 });
      await page.until('#outbox li', 'mine w=3 waits for s2');
      await setFaults(s2, { errorRate: 0 });
      await page.locator('#outbox li').waitFor({ state: 'detached' });
    },
  );

  browserTest('does not depend on hidden options, or on whitespace around a token', async (t) => {
    const { master } = await startCluster(t, { count: 0, master: { API_TOKEN: 'a-secret' } });
    const page = await open(t, master, { mode: 'ok' });
    await page.submit('once');
    await page.until('#composer-note', 'Nothing was appended');
    await page.enter('#token', ' a-secret\t ');
    await page.locator('#composer-note').waitFor({ state: 'hidden' });
    await page.click('#more-open');
    await page.selectOption('#count', '100');
    await page.selectOption('#wait', '0');
    await page.check('#expected');
    await page.click('#more-open');
    await mustAppend(master, { message: 'theirs' }, { authorization: 'Bearer a-secret' });
    await page.compose('once', undefined, 'acked');
    await page.until('#facts', /^2 messages/);
    assert.equal(await page.inputValue('#wait'), '');
  });
});
