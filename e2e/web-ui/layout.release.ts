/** How the table shares its width between messages, tags and nodes. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { mustAppend } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { shopEvents } from './shop.ts';

/** The tags of the last row that are neither shortened, covered nor off the screen. */
const READABLE_TAGS = `[...document.querySelectorAll('#rows tr:nth-last-child(2) .chip')]
  .filter((chip) => {
    const { right, top, height } = chip.getBoundingClientRect();
    const isOnTop = document.elementFromPoint(right - 3, top + height / 2) === chip;
    return isOnTop && chip.scrollWidth <= chip.clientWidth;
  }).length`;
/** How many characters of the last row's message are visible. */
const VISIBLE_CHARACTERS = `{
  const text = document.querySelector('#rows tr:nth-last-child(2) .text');
  Math.floor(text.textContent.length * text.clientWidth / text.scrollWidth);
}`;

describe('the layout of the table', { skip }, () => {
  browserTest('shows three whole tags and the message on a desktop and a phone', async (t) => {
    const { master } = await startCluster(t);
    await mustAppend(master, shopEvents(range(1, 201)));
    const page = await open(t, master, { mode: 'ok' });
    await page.row('order:10500').last().waitFor();
    for (const [width, characters] of [
      [1440, 75],
      [820, 50],
      [390, 20],
    ] as const) {
      await page.setViewportSize({ width, height: 800 });
      await waitFor(`three tags at ${width} px`, async () => {
        return (await page.evaluate(READABLE_TAGS)) === 3;
      });
      const visible = Number(await page.evaluate(VISIBLE_CHARACTERS));
      assert(visible >= characters, `${visible} characters at ${width} px`);
      assert.match(await page.innerText('th[data-node="s2"] .lag'), /in sync/);
    }
  });

  browserTest('keeps the chosen message in view when tags move below the text', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await mustAppend(master, shopEvents(range(1, 1000)));
    await mustAppend(master, { messages: range(1, 1000).map((n) => `plain ${n}.`), tags: ['a'] });
    const page = await open(t, master);
    await page.row('plain 1000.').waitFor();
    assert.equal((await page.row('plain 1000.').boundingBox())?.height, 34);
    await page.enter('#place', '500');
    await page.until('[data-tags="below"] #rows tr.aim', /^500/);
    const { y, height } = (await page.locator('tr.aim').boundingBox()) ?? assert.fail('no row');
    assert(y > 250 && y < 550, `the row is at ${y} px`);
    assert.equal(height, 48);
  });
});
