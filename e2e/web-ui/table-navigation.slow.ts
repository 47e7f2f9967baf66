/** Leaving the table of messages, with Tab or for a consumer, and returning to it. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import { assertStatus, mustAppend, put } from '../../harness/support/http/client.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';

async function openLog(t: TestContext) {
  const master = await startRecovered(t, []);
  await mustAppend(master, { messages: range(1, 400).map((seq) => `m${seq}.`), tags: ['paid'] });
  await assertStatus('201 ok', put(`${master.url}/consumers/mailer`, {}));
  const page = await open(t, master);
  await page.row('m400.').waitFor();
  return { master, page };
}

describe('the table of messages', { skip }, () => {
  browserTest(
    'is one tab stop in both directions, from which keys reach rows and tags',
    async (t) => {
      const { master, page } = await openLog(t);
      const focusedRow = `document.activeElement.closest('#rows') && document.activeElement.textContent`;
      /** Presses a key, and returns the text of the focused row after the next draw. */
      const press = async (key: string) => {
        await page.keyboard.press(key);
        await page.evaluate(
          'new Promise((r) => requestAnimationFrame(() => requestAnimationFrame(r)))',
        );
        return page.evaluate(focusedRow);
      };
      await page.enter('#place', '100');
      await page.until('#rows tr.aim', 'm100.');
      await page.focus('th.node button');
      const steps = [
        ['Tab', 'm100.'],
        ['Tab', null],
        ['Shift+Tab', 'm100.'],
        ['ArrowUp', 'm99.'],
        ['Tab', null],
        ['Shift+Tab', 'm99.'],
        ['Shift+Tab', null],
        ['Tab', 'm99.'],
        ['Home', 'm1.'],
        ['End', 'm400.'],
      ] as const;
      for (const [key, row] of steps) assert.equal(await press(key), row, key);

      // The focus stays in the table when its row leaves the view.
      await mustAppend(master, { messages: Array(100).fill('new'), tags: ['paid'] });
      await page.row('500').getByText('new').waitFor();
      assert.equal(await page.evaluate(focusedRow), 'new');
      await press('Enter');
      await page.locator('#panel .chip').press('Enter');
      await page.until('#filter-status', '500 messages with paid');
    },
  );

  browserTest('keeps its place, filter and search during a visit to a consumer', async (t) => {
    const { page } = await openLog(t);
    await page.click('#consumers-toggle');
    const readView = `JSON.stringify([location.hash, document.querySelector('#scroll').scrollTop,
      ...['#search', '#filter-tags'].map((id) => document.querySelector(id).value)])`;
    const lists = [
      ['#place', '200', '#rows tr.aim', 'm200.'],
      ['#filter-tags', 'paid', '#filter-status', '400 messages with paid'],
      ['#search', 'm', '#found', '400 messages found.'],
    ] as const;
    for (const [field, text, status, expected] of lists) {
      await page.enter(field, text);
      await page.until(status, expected);
      if (field !== '#place') await page.row('m400.').waitFor();
      await page.evaluate(`document.querySelector('#scroll').scrollTop = 100 * 34`);
      await page.row('m103.').waitFor();
      const view = await page.evaluate(readView);
      for (const goBack of [() => page.goBack(), () => page.click('#consumer-back')]) {
        await page.locator('#consumer-list a').click();
        await page.until('#consumer-title', 'mailer');
        await goBack();
        await page.row('m103.').waitFor();
        assert.equal(await page.evaluate(readView), view);
      }
    }
  });
});
