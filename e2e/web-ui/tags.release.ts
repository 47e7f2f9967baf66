/** Tags in the web UI: on rows, as a filter, in the URL and in the append form. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { mustAppend, request } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';

describe('tags in the web UI', { skip }, () => {
  browserTest('filter the table live, are kept in the URL, and can be appended', async (t) => {
    const { master } = await startCluster(t);
    const append = (body: object) => mustAppend(master, { w: 1, ...body });
    await append({ message: 'created', tags: ['order:17'] });
    await append({ messages: range(1, 600).map((n) => `noise ${n}.`), tags: ['noise'] });
    await append({ messages: range(1, 5000).map((n) => `plain ${n}.`) });
    await append({ message: 'paid 40', tags: ['order:17', 'paid'] });
    await append({ message: 'paid 25', tags: ['order:18', 'paid', 'c++&é'] });
    const page = await open(t, master, { tolerated: /400/ });
    const chip = (row: string, name: string) =>
      page.row(row).getByRole('button', { name, exact: true });
    const untilRows = async (status: string, ...texts: string[]) => {
      await page.until('#filter-status', status);
      await page.locator(`#table[aria-rowcount="${texts.length + 1}"]`).waitFor();
      for (const text of texts) await page.row(text).waitFor();
    };

    await chip('paid 40', 'order:17').click();
    await untilRows('2 messages with order:17', 'created', 'paid 40');
    assert.equal(new URL(page.url()).hash, '#tags=order:17');
    await append({ messages: ['other', 'packed'], tags: [['order:18'], ['order:17']] });
    await untilRows('3 messages with order:17', 'created', 'paid 40', 'packed');
    await chip('paid 40', 'paid').click({ modifiers: ['Shift'] });
    await untilRows('1 message with order:17 and paid', 'paid 40');

    await page.enter('#filter-tags', 'order:17, paid c++&é');
    await untilRows('2 messages with order:17 and paid, or c++&é', 'paid 40', 'paid 25');
    await page.goBack();
    await untilRows('1 message with order:17 and paid', 'paid 40');
    await page.goForward();
    await page.reload();
    await untilRows('2 messages with order:17 and paid, or c++&é', 'paid 40', 'paid 25');

    await page.enter('#filter-tags', 'noise');
    await page.until('#filter-status', 'The newest 500 messages with noise');
    await page.row('noise 600.').waitFor();
    await page.button('Load older').click();
    await page.until('#filter-status', '600 messages with noise');
    await page.row('noise 100.').waitFor();
    await page.enter('#filter-tags', 'order:*');
    await page.until('#filter-status', 'must not contain');

    // The filter stays for a message that matches it, and ends for one that it would hide.
    await page.enter('#filter-tags', 'shipped');
    await page.until('#no-rows', 'No messages match the filter yet.');
    await page.fill('#tags', 'order:17, shipped');
    await page.compose('by rail', '1', 'acked');
    await untilRows('1 message with shipped', 'by rail');
    const { body } = await request(`${master.url}/messages/5606`);
    assert.deepEqual(body.tags, ['order:17', 'shipped']);
    await page.fill('#tags', '');
    await page.compose('untagged', '1', 'acked');
    await page.row('packed').waitFor();
    assert.equal(new URL(page.url()).hash, '');
  });
});
