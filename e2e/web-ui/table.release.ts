/** The message table: following the tail, navigation and search. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { health, mustAppend } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';

/** More messages than a search reads in one request. */
const LENGTH = 12_000;
const LONG = `${'x'.repeat(99_991)} and more`;

describe('the message table', { skip, concurrency: 2 }, () => {
  browserTest('follows the tail, jumps to a seq or time, and searches the whole log', async (t) => {
    const { master } = await startCluster(t);
    const texts = range(1, LENGTH).map((seq) =>
      seq % 5000 === 700
        ? `${'MORE '.repeat(9)}Needle ${seq} ${'and more '.repeat(9)}`
        : `m${seq}.`,
    );
    for (const at of [0, LENGTH / 2]) {
      await mustAppend(master, { messages: texts.slice(at, at + LENGTH / 2) });
    }
    const page = await open(t, master, { tolerated: /400/ });
    await page.row('m12000.').waitFor();
    await mustAppend(master, { message: 'live' });
    await page.row('live').waitFor();

    const go = (place: string) => page.enter('#place', place);
    await go('4,000');
    await page.row('m4000.').waitFor();
    assert.equal(await page.row('live').count(), 0);
    // New messages do not move the rows in view.
    await mustAppend(master, { message: 'later' });
    await page.button('↓ Jump to latest, 12,002').waitFor();
    await page.row('m4000.').waitFor();
    await go('1m');
    await page.until('#found', 'Seq 1 is the first message since 1m.');
    await page.row('m1.').waitFor();
    await go('never');
    await page.until('#found', 'must be a time');

    await page.enter('#search', 'nEEDLE');
    await page.until('#found', '3 messages found.');
    assert.deepEqual(await page.locator('#rows mark').allTextContents(), Array(3).fill('Needle'));
    const box = async (place: string) =>
      (await page.locator(place).first().boundingBox()) ?? assert.fail(place);
    for (const width of [605, 650, 765, 905, 950, 1000, 1105, 1230, 1280]) {
      await page.setViewportSize({ width, height: 720 });
      assert((await box('#search')).width > 150, `the search at ${width} px`);
      const [mark, text] = [await box('#rows mark'), await box('#rows .text')];
      assert(text.width > 150, `the message at ${width} px`);
      assert(mark.x + mark.width <= text.x + text.width + 1, `the match at ${width} px`);
      assert.equal(
        (await box('#more-open')).y,
        (await box('#append')).y,
        `the form at ${width} px`,
      );
    }
    await page.row('5,700').click();
    await page.button('Show in context').click();
    await page.row('m5699.').waitFor();
    await page.button('Jump to latest').click();
    await page.row('later').waitFor();
    await page.fill('#search', 'nowhere');
    await page.getByRole('button', { name: 'Find', exact: true }).click();
    await page.getByText('No matching messages.').waitFor();
    // An append ends the search, so that its row is visible.
    await page.compose('mine', 'all', 'acked');
    await page.row('later').waitFor();
  });

  browserTest('shows every digit of a long seq on a phone, and goes to it', async (t) => {
    const { master } = await startCluster(t, { count: 2 });
    const real = await health(master);
    const page = await open(t, master, { tolerated: /ERR_|CORS/ });
    // No test can append this many messages, so the health stream reports them.
    let length = 0;
    await page.route('**/messages?*', () => {});
    await page.route('**/health', (route) => {
      if (route.request().headers().accept !== 'text/event-stream') return route.continue();
      const body = `data: ${JSON.stringify({ ...real, length })}\n\n`;
      return route.fulfill({ headers: { [MOCKED]: 'true' }, body });
    });
    const clippedSeqs = `[...document.querySelectorAll('td.seq')].filter((cell) => {
      const range = document.createRange();
      range.selectNodeContents(cell);
      const [text, box] = [range.getBoundingClientRect(), cell.getBoundingClientRect()];
      return text.left < box.left || text.right > Math.min(box.right, innerWidth);
    }).map((cell) => cell.textContent)`;
    for (length of [123_456, 9_876_543_210]) {
      await page.reload();
      await page.row(length.toLocaleString('en-GB')).waitFor();
      for (const width of [1280, 700, 390, 320]) {
        await page.setViewportSize({ width, height: 720 });
        assert.deepEqual(await page.evaluate(clippedSeqs), [], `at ${width} px`);
      }
    }
    await page.enter('#place', '9,876,543,205');
    await page.until('#rows tr.aim', '9,876,543,205');
  });

  browserTest(
    'renders messages as plain text, and opens the full message on request',
    async (t) => {
      const { master } = await startCluster(t);
      const html = '<img src=x onerror="document.title=1"> & "quotes"';
      await mustAppend(master, { messages: ['', html, '{"order":17,"paid":true}', 'שלום', LONG] });
      const permissions = ['clipboard-read', 'clipboard-write'];
      const page = await open(t, master, { mode: 'ok', permissions });
      await page.row('empty').waitFor();
      await page.row(html).waitFor();
      assert.equal(await page.locator('main img').count(), 0);
      const whole = page.locator('#panel pre');
      await page.row('"paid"').click();
      await waitFor('the JSON to be indented', async () => {
        return (await whole.textContent()) === '{\n  "order": 17,\n  "paid": true\n}';
      });
      // With the keyboard: move up and down from the last row, open it, and return the focus on
      // close.
      await page.locator('#rows button[tabindex="0"]').focus();
      await page.keyboard.press('ArrowUp');
      await page.keyboard.press('ArrowDown');
      await page.keyboard.press('Enter');
      await whole.filter({ hasText: 'and more' }).waitFor();
      await page.getByText('100,000 characters').waitFor();
      await page.untilShownBy(/Copied/, () => page.button('Copy message 5').click());
      assert.equal(await page.evaluate('navigator.clipboard.readText()'), LONG);
      await page.keyboard.press('Escape');
      await page.locator('#panel').waitFor({ state: 'hidden' });
      assert.match(String(await page.evaluate('document.activeElement.textContent')), /^xxx/);
    },
  );
});
