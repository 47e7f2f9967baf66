/** The rows keep their room on a small screen, and nothing covers the form. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import { mustAppend } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';

const PHONE = { width: 390, height: 720 };
const LAPTOP = { width: 1366, height: 768 };
const ROW_PX = 34;

async function openLog(t: TestContext, viewport: typeof PHONE) {
  const { master, s2 } = await startCluster(t, { master: { FAULT_INJECTION: true } });
  await mustAppend(master, { messages: range(1, 200).map((n) => `order ${n}.`), tags: ['paid'] });
  const page = await open(t, master, { mode: 'ok', viewport, tolerated: /\/health|\/faults/ });
  await page.row('order 200.').waitFor();
  return { master, page, s2 };
}

async function measure(page: LogPage, selector: string) {
  const { y, height } = (await page.locator(selector).boundingBox()) ?? assert.fail(selector);
  return { top: y, bottom: y + height };
}

async function countRowsInView(page: LogPage) {
  const { bottom } = await measure(page, '#scroll');
  return (bottom - (await measure(page, '#message-head')).bottom) / ROW_PX;
}

const untilDiagram = (page: LogPage, state: 'visible' | 'hidden') =>
  page.locator('#nodes').waitFor({ state });

describe('the room for rows', { skip, concurrency: 2 }, () => {
  browserTest('is taken from the diagram on a phone, and given back', async (t) => {
    const { page, s2 } = await openLog(t, PHONE);
    const toggleMore = () => page.click('#more-open');
    const cases: [name: string, start: () => Promise<unknown>, end: () => Promise<unknown>][] = [
      ['a filter', () => page.enter('#filter-tags', 'paid'), () => page.click('#filter-clear')],
      ['a search', () => page.enter('#search', 'order'), () => page.fill('#search', '')],
      ['more options', toggleMore, toggleMore],
      ['an alert', () => s2.stop(), () => page.setViewportSize(LAPTOP)],
    ];
    for (const [name, start, end] of cases) {
      await start();
      await untilDiagram(page, 'hidden');
      await waitFor(`three rows and the form with ${name}`, async () => {
        const { bottom } = await measure(page, '#composer');
        return (await countRowsInView(page)) >= 3 && bottom <= PHONE.height;
      });
      await end();
      await untilDiagram(page, 'visible');
    }
  });

  browserTest('stays if the user opens the diagram, because the page scrolls', async (t) => {
    const { page } = await openLog(t, PHONE);
    await page.click('#more-open');
    await untilDiagram(page, 'hidden');
    await page.click('#cluster-toggle');
    await page.enter('#filter-tags', 'paid');
    await page.until('#filter-status', '200');
    assert.equal(await page.isVisible('#nodes'), true);
    assert((await countRowsInView(page)) >= 2.5);
    assert((await measure(page, '#composer')).bottom <= (await measure(page, '#side')).top);
  });

  browserTest('keeps the row of a "Go to" when the diagram returns', async (t) => {
    const { page } = await openLog(t, PHONE);
    await page.enter('#filter-tags', 'paid');
    await untilDiagram(page, 'hidden');
    await page.enter('#place', '50');
    await untilDiagram(page, 'visible');
    await waitFor('the row to be in view', async () => {
      const { top, bottom } = await measure(page, 'tr.aim');
      const head = await measure(page, '#message-head');
      return top >= head.bottom && bottom <= (await measure(page, '#scroll')).bottom;
    });
  });

  browserTest('changes twice within a frame, and the table still follows the tail', async (t) => {
    const { master, page } = await openLog(t, PHONE);
    await page.click('#more-open');
    await untilDiagram(page, 'hidden');
    await mustAppend(master, { message: 'before' });
    await page.row('before').waitFor();
    // The table grows, which lowers its `scrollTop`. The diagram then returns before the next draw.
    await page.evaluate(`{
      document.getElementById('more-open').click();
      document.getElementById('scroll').scrollTop;
      document.getElementById('cluster-toggle').click();
    }`);
    await mustAppend(master, { messages: range(1, 50).map((n) => `after ${n}.`) });
    await page.row('after 50.').waitFor();
  });

  browserTest('is not taken from a diagram that the user is working with', async (t) => {
    const { page } = await openLog(t, PHONE);
    await page.button('Take down s2').click();
    await page.untilMode('degraded');
    await page.button('Bring back s2').click();
    await page.untilMode('ok');
  });
});

describe('the panel of a message', { skip }, () => {
  browserTest('closes if it covers the rows that one of its buttons shows', async (t) => {
    const { page } = await openLog(t, LAPTOP);
    for (const viewport of [LAPTOP, PHONE]) {
      await page.setViewportSize(viewport);
      const isBesideTable = viewport === LAPTOP;
      await page.row('order 200.').locator('.text').click();
      await page.click('#panel .chip');
      await page.until('#filter-status', '200 messages with paid');
      assert.equal(await page.isVisible('#panel'), isBesideTable, 'after a click on a tag');
      await page.row('order 200.').locator('.text').click();
      await page.button('Show in context').click();
      await page.until('#rows tr.aim', 'order 200.');
      assert.equal(await page.isVisible('#panel'), isBesideTable, 'after "Show in context"');
      if (isBesideTable) await page.click('#panel-close');
    }
  });
});

describe('"Jump to latest"', { skip }, () => {
  browserTest('lies within the table, whatever the height of the form', async (t) => {
    const { page } = await openLog(t, LAPTOP);
    await page.enter('#place', '50');
    await page.click('#more-open');
    for (const viewport of [LAPTOP, PHONE]) {
      await page.setViewportSize(viewport);
      // Both are read at once, because the diagram may collapse in between.
      const gapPx = await page.evaluate(`
        document.getElementById('composer').getBoundingClientRect().top -
        document.getElementById('latest').getBoundingClientRect().bottom`);
      assert(Number(gapPx) >= 0 && Number(gapPx) < ROW_PX, `${gapPx} px at ${viewport.width} px`);
    }
  });
});

describe('the cluster status', { skip }, () => {
  browserTest('keeps its size whatever the length of its figures', async (t) => {
    const { page } = await openLog(t, LAPTOP);
    for (const viewport of [LAPTOP, PHONE]) {
      await page.setViewportSize(viewport);
      // Within one task, so that no health report replaces the text.
      const sizes = await page.evaluate(`[1, 5, 20].map((count) => {
        document.getElementById('facts').textContent = '1 client waiting · '.repeat(count);
        const { offsetWidth, offsetHeight } = document.getElementById('mode');
        return offsetWidth + ' by ' + offsetHeight;
      })`);
      assert.equal(new Set(sizes as string[]).size, 1, `${sizes} at ${viewport.width} px`);
    }
  });
});
