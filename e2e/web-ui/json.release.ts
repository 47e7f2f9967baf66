/** JSON messages in the web UI: shown as stored, in a monospace font with syntax colours. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { mustAppend } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { assertAccessible } from './axe.ts';

const STORED = '{"id":1234567890123456789,"2":10.10,"1":"\\u00e9<img src=x>","1":[-0,null,{}]}';
const INDENTED = `{
  "id": 1234567890123456789,
  "2": 10.10,
  "1": "\\u00e9<img src=x>",
  "1": [
    -0,
    null,
    {}
  ]
}`;
/** Just under 1 MiB. */
const LARGE = `["large",${'10.10,'.repeat(174_000)}1e400]`;
/** See `accessibility.release.ts`. */
const OPTIONS = {
  bypassCSP: true,
  permissions: ['clipboard-read', 'clipboard-write'],
  tolerated: /503|\/health' .* blocked by CORS|ERR_FAILED/,
};

describe('JSON messages in the web UI', { skip }, () => {
  browserTest('keep their source text in the row, the panel and the clipboard', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await mustAppend(master, { messages: [STORED, '[INFO] not JSON', LARGE] });
    const page = await open(t, master, OPTIONS);
    const panel = page.locator('#panel pre');
    const row = page.row('"id"').locator('.text');
    assert.equal(await row.textContent(), STORED);
    await row.click();
    await page.until('#panel pre', '"id"');
    assert.equal(await panel.textContent(), INDENTED);
    assert.equal(await page.locator('main img').count(), 0);
    await page.untilShownBy(/Copied/, () => page.button('Copy message 1').click());
    assert.equal(await page.evaluate('navigator.clipboard.readText()'), STORED);
    await page.getByText('Copied', { exact: true }).waitFor({ state: 'detached' });

    for (const place of ['#rows .text', '#panel pre']) {
      const styles = `['key', 'string', 'number', 'literal'].map((kind) =>
        getComputedStyle(document.querySelector('${place} .json-' + kind)))`;
      assert.equal(await page.evaluate(`new Set(${styles}.map(({ color }) => color)).size`), 4);
      assert.match(String(await page.evaluate(`${styles}[0].fontFamily`)), /monospace/);
    }
    assert.equal(await page.row('[INFO]').locator('.json').count(), 0);
    await assertAccessible(page, 'JSON message open');
    await page.button('Show raw').click();
    assert.equal(await panel.textContent(), STORED);
    await page.click('#panel-close');

    await page.row('"large"').locator('.text').click();
    await page.until('#panel .note', 'JSON of more than 100,000 characters is shown as stored');
    assert.ok((await panel.textContent()) === LARGE);
    await page.click('#panel-close');

    // The excerpt starts inside the array, and keeps its colours.
    await page.enter('#search', '1E400');
    await page.until('#rows mark', '1e400');
    await page.locator('#rows .before .json-number').last().waitFor({ state: 'attached' });
  });
});
