/** The progress and the outcome of a search or a tag filter, and the search in the URL. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import type { Route } from 'playwright-core';
import { mustAppend } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';

const FAILURE = {
  status: 500,
  headers: { [MOCKED]: 'true' },
  json: { type: '/problems/internal', title: 'Disk error' },
};

/** Blocks the requests of searches and filters. Returns a function that waits for the next one. */
async function interceptReads(page: LogPage) {
  const blocked: Route[] = [];
  await page.route(/\/messages\?.*(tags|before)=/, (route) => void blocked.push(route));
  return async () => {
    await waitFor('a read', () => blocked.length > 0);
    return blocked.shift() as Route;
  };
}

describe('a search in the web UI', { skip }, () => {
  browserTest('ignores the spaces around a term, and points to the filter for a tag', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await mustAppend(master, { message: '{"customer":"cust-96"}', tags: ['paid'] });
    const page = await open(t, master, { mode: 'ok' });
    await page.enter('#search', ' cust-96 ');
    await page.until('#found', '1 message found.');
    await page.enter('#search', 'paid');
    await page.until('#no-rows', 'for a tag, use “Filter by tags”');
  });

  browserTest('reports no matches only once it has finished, as does a filter', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await mustAppend(master, { messages: Array(10_000).fill('hay') });
    const page = await open(t, master, { tolerated: /500/ });
    await page.row('10,000').waitFor();
    const nextRead = await interceptReads(page);

    await page.enter('#search', 'needle');
    await page.until('#no-rows', 'Searching…');
    await (await nextRead()).continue();
    await page.until('#found', /^Searching 10,000 messages: 50 %$/);
    assert.equal(await page.textContent('#no-rows'), 'Searching…');
    await (await nextRead()).fulfill(FAILURE);
    await page.until('#found', 'The search failed at 50 %: Disk error');
    await page.until('#no-rows', 'The search did not finish');

    await page.button('Search again').click();
    await nextRead();
    await page.until('#no-rows', 'Searching…');
    await page.click('#found-stop');
    await page.until('#found', 'The search was stopped at 0 %.');
    await page.until('#no-rows', 'The search did not finish');

    await page.button('Search again').click();
    await (await nextRead()).continue();
    await (await nextRead()).continue();
    await page.until('#found', '0 messages found.');
    await page.until('#no-rows', 'No matching messages.');

    await page.enter('#filter-tags', 'paid');
    await page.until('#no-rows', 'Filtering…');
    await page.locator('#filter-progress').waitFor();
    await (await nextRead()).fulfill(FAILURE);
    await page.until('#filter-status', 'The filter failed: Disk error');
    await page.until('#no-rows', 'The filter failed');
    await (await nextRead()).continue();
    await page.until('#no-rows', 'No messages match the filter yet.');
  });

  browserTest('is kept in the URL, and waits for the token after a reload', async (t) => {
    const { master } = await startCluster(t, { count: 0, master: { API_TOKEN: 'a-secret' } });
    const term = 'a+b &tags=é#%';
    const body = { messages: [`one ${term}`, 'two', 'three'], tags: [[], ['paid'], []] };
    await mustAppend(master, body, { authorization: 'Bearer a-secret' });
    const page = await open(t, master);
    const untilOnly = async (text: string, searched: string) => {
      await page.locator('#table[aria-rowcount="2"]', { hasText: text }).waitFor();
      assert.equal(await page.inputValue('#search'), searched);
    };
    await page.enter('#token', 'a-secret');
    await page.row('three').waitFor();
    await page.enter('#search', term);
    await untilOnly('one', term);
    await page.enter('#filter-tags', 'paid');
    await untilOnly('two', '');
    await page.enter('#search', 'three');
    await untilOnly('three', 'three');
    assert.equal(page.url(), `${master.url}/#search=three`);
    await page.goBack();
    await untilOnly('two', '');
    await page.goBack();
    await untilOnly('one', term);

    await page.reload();
    await page.until('#found', 'The search has not started. Enter the token');
    await page.enter('#token', 'a-secret');
    await untilOnly('one', term);
    await page.goForward();
    await untilOnly('two', '');
    await page.goto(`${master.url}/#tags=paid&search=THREE`);
    await untilOnly('three', 'THREE');
    await page.button('Show all messages').click();
    await page.row('two').waitFor();
    assert.equal(page.url(), `${master.url}/`);
  });
});
