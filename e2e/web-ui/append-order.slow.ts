/** The log has the appends of a tab in the order in which they were typed. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { messages, setFaults } from '../../harness/support/http/client.ts';
import { startCluster, startElected } from '../../harness/support/nodes/local.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';

const FAILOVER = { mode: 'ok', tolerated: /ERR_|\/health|50[34]|404/ };

/** Holds the matching requests until the returned function is called. */
async function holdRequests(page: LogPage, url: RegExp, options: { times?: number } = {}) {
  const { promise, resolve } = Promise.withResolvers<void>();
  await page.route(url, (route) => promise.then(() => route.continue()), options);
  return resolve;
}

describe('the order of appends in the web UI', { skip, concurrency: 2 }, () => {
  browserTest('is kept if the request of the first is slow', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const page = await open(t, master, { mode: 'ok' });
    const release = await holdRequests(page, /\/messages$/, { times: 1 });
    for (const text of ['f1', 'f2']) await page.enter('#text', text);
    await page.until('#log :is(li, tr)', 'f2');
    release();
    for (const text of ['f1', 'f2']) await page.untilAppend(text, 'acked');
    assert.deepEqual(await messages(master), ['f1', 'f2']);
  });

  browserTest('is kept if only the old master has stored the first', async (t) => {
    const [, old, ...others] = await startElected(t, SHORT_ELECTION_TIMEOUT);
    const page = await open(t, old, FAILOVER);
    for (const other of others) await setFaults(other, { errorRate: 1 });
    await page.compose('f2', 'majority', 'waiting');
    // The new master accepts appends before the tab learns that it lacks the first.
    const release = await holdRequests(page, /\/messages\/\d+\?w=/);
    await page.button(`Take down ${old.id}`).click();
    await page.until('#facts', new RegExp(`live from (?!${old.id})`));
    await page.enter('#text', 'f3');
    for (const other of others) await setFaults(other, { errorRate: 0 });
    await page.untilStatus(`Node ${old.id} is down · writes available`);
    await page.until('#outbox li', 'f3 waits for the new master');
    release();
    for (const text of ['f2', 'f3']) await page.untilAppend(text, 'acked');
    await page.until('#rows', /f2.*f3/);
  });

  browserTest('is kept if the first gets no response from a stopped master', async (t) => {
    const [, old] = await startElected(t, SHORT_ELECTION_TIMEOUT);
    const page = await open(t, old, FAILOVER);
    await page.selectOption('#w', 'majority');
    const release = await holdRequests(page, /\/messages$/, { times: 1 });
    for (const text of ['f2', 'f3']) await page.enter('#text', text);
    await old.kill();
    release();
    for (const text of ['f2', 'f3']) await page.untilAppend(text, 'acked');
    await page.until('#rows', /f2.*f3/);
  });

  browserTest('does not make an append wait for the write concern of another', async (t) => {
    const [, master, ...others] = await startElected(t);
    const page = await open(t, master, FAILOVER);
    for (const other of others) await setFaults(other, { errorRate: 1 });
    await page.submit('blocked', 'all');
    await page.compose('passes', '1', 'acked');
    await page.untilAppend('blocked', 'waiting');
    assert.deepEqual(await messages(master), ['blocked', 'passes']);
  });
});
