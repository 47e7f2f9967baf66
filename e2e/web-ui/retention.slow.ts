/** The table of a busy log, whose start moves because of retention. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import {
  assertStatus,
  health,
  mustAppend,
  put,
  request,
} from '../../harness/support/http/client.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';

const FAILURE = { status: 500, headers: { [MOCKED]: 'true' }, body: '' };

/** Opens a log that is at its limit. `advance` appends, and waits until as many are trimmed. */
async function openFullLog(t: TestContext, retained: number, tolerated = /410/) {
  const master = await startRecovered(t, [], { RETAIN_MESSAGES: retained, RETAIN_MS: 0 });
  let length = 0;
  const advance = async (count: number) => {
    const messages = Array.from({ length: count }, (_, i) => `m${length + i + 1}.`);
    length += count;
    const start = length - retained + 1;
    await mustAppend(master, { messages, tags: ['all'] });
    await waitFor('the trim', async () => (await health(master)).start >= start);
  };
  await advance(retained);
  const page = await open(t, master, { tolerated });
  await page.row(`m${retained}.`).waitFor();
  return { master, page, advance };
}

/** The distance of a row from the top of the table's view. */
function measureRow(page: LogPage, text: string) {
  return page.evaluate(`[...document.querySelectorAll('#rows tr')]
    .find((row) => row.textContent.includes('${text}'))?.getBoundingClientRect().top -
    document.querySelector('#scroll').getBoundingClientRect().top`);
}

describe('the web UI during retention', { skip }, () => {
  browserTest('searches and filters although a trim precedes every read', async (t) => {
    const { page, advance } = await openFullLog(t, 6000);
    let step = 10;
    await page.route(/\/messages\?/, async (route) => {
      if (route.request().headers().accept === 'application/x-ndjson') await advance(step);
      await route.continue();
    });
    await page.enter('#search', 'm900.');
    await page.until('#found', /found\.|failed/);
    assert.equal(await page.textContent('#found'), '1 message found.');
    await advance(900);
    await page.until('#found', '0 messages found.');

    await page.enter('#filter-tags', 'none');
    await page.until('#filter-status', '0 messages with none');
    step = 6001;
    const rejected = page.waitForResponse((response) => response.status() === 410);
    const retried = page.waitForRequest(/messages\?tags=none&limit=/);
    await advance(1);
    await rejected;
    step = 1;
    await retried;
    assert.equal(await page.textContent('#filter-status'), '0 messages with none');
    await page.unrouteAll({ behavior: 'wait' });
  });

  browserTest('stays on the row that the user went to, and reports its trim', async (t) => {
    const { page, advance } = await openFullLog(t, 1000);
    await page.enter('#place', '500');
    await page.until('#rows tr.aim', 'm500.');
    const top = await measureRow(page, 'm500.');
    for (const length of ['1,100', '1,200', '1,300']) {
      await advance(100);
      await page.until('#latest', length);
      assert.equal(await measureRow(page, 'm500.'), top);
    }
    await advance(200);
    await page.until('#found', 'Seq 500 has been trimmed.');
    await page.row('m501.').waitFor();

    await page.evaluate(`document.querySelector('#scroll').scrollTop = 400 * 34`);
    await page.row('m903.').waitFor();
    const scrolledTop = await measureRow(page, 'm903.');
    await advance(100);
    await page.until('#latest', '1,600');
    assert.equal(await measureRow(page, 'm903.'), scrolledTop);

    await page.enter('#place', '1600');
    await page.until('#rows tr.aim', 'm1600.');
    const lastTop = await measureRow(page, 'm1600.');
    await advance(100);
    await page.until('#latest', '1,700');
    assert.equal(await measureRow(page, 'm1600.'), lastTop);

    await page.evaluate(`document.querySelector('#scroll').scrollTop = 1e9`);
    await page.row('m1700.').waitFor();
    await advance(100);
    await page.row('m1800.').waitFor();
  });

  for (const action of ['replay', 'reset']) {
    browserTest(`starts a ${action} at the start of the log although it moves`, async (t) => {
      const { master, page, advance } = await openFullLog(t, 100);
      const url = `${master.url}/consumers/mailer`;
      await assertStatus('201 ok', put(url, { from: 'end' }));
      await page.goto(`${master.url}/#consumer=mailer`);
      await page.route(`**/mailer/${action}*`, async (route) => {
        await advance(5);
        await route.continue();
      });
      await page.click(`#consumer-${action}`);
      await page.until('#reset-preview', /\d+ messages will be delivered again/);
      await page.click('dialog[open] [type="submit"]');
      await page.until('#consumer-outcome', 'the start of the log.');
      await page.unrouteAll({ behavior: 'wait' });
      assert.equal((await request(url)).body.backlog, 100);
      await page.until('#facts', /^up to seq 1\d\d/);
    });
  }

  browserTest('opens the row that was pressed or focused while messages arrive', async (t) => {
    const { page, advance } = await openFullLog(t, 1000);
    await page.row('m998.').hover();
    const top = await measureRow(page, 'm998.');
    await page.mouse.down();
    await advance(30);
    await page.until('#latest', '1,030');
    assert.equal(await measureRow(page, 'm998.'), top);
    await page.mouse.up();
    await page.until('#panel pre', 'm998.');

    await page.click('#latest');
    await page.row('m1030.').waitFor();
    await page.press('#text', 'Shift+Tab');
    await page.keyboard.press('ArrowUp');
    await advance(30);
    await page.until('#latest', '1,060');
    await page.keyboard.press('Enter');
    await page.until('#panel pre', 'm1029.');
  });

  browserTest('reads rows and an opened message again after a failure', async (t) => {
    const { page } = await openFullLog(t, 1000, /500/);
    await page.route(/\/messages\?from=4\d\d&/, (route) => route.fulfill(FAILURE), { times: 2 });
    await page.enter('#place', '480');
    await page.route('**/messages/480', (route) => route.fulfill(FAILURE));
    await page.row('m480.').click();
    await page.until('#panel', 'Cannot load the message');
    await page.unroute('**/messages/480');
    await page.until('#panel pre', 'm480.');
    assert.equal(await page.locator('#panel [data-kind="bad"]').count(), 0);
  });
});
