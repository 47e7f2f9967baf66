/** The table at the tail of a log that grows faster than the web UI can read it. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import type { Route } from 'playwright-core';
import { health, mustAppend } from '../../harness/support/http/client.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';

/** Opens a log, and then holds each read of rows until the test takes it with `takeRead`. */
async function openLog(t: TestContext, initialLength: number) {
  const master = await startRecovered(t, []);
  let length = 0;
  const appendUpTo = async (last: number) => {
    await mustAppend(master, { messages: range(length + 1, last).map((seq) => `m${seq}.`) });
    length = last;
  };
  await appendUpTo(initialLength);
  const page = await open(t, master, { tolerated: /500/ });
  await page.row(`m${length}.`).waitFor();
  // The table's wait for texts expires only when a test runs `expireWaits`.
  await page.evaluate(`{
    const [start, clear, waits] = [setTimeout, clearTimeout, new Set()];
    globalThis.setTimeout = (run, ms) => (ms === 2000 ? waits.add(run) && run : start(run, ms));
    globalThis.clearTimeout = (timer) => waits.delete(timer) || clear(timer);
    globalThis.expireWaits = () => waits.forEach((run) => run());
  }`);
  const reads: Route[] = [];
  await page.route(/\/messages\?/, (route) =>
    route.request().headers().accept === 'text/event-stream'
      ? void reads.push(route)
      : route.continue(),
  );
  const takeRead = async () => {
    await waitFor('a read of rows', () => reads.length > 0);
    return reads.shift() ?? assert.fail('no read');
  };
  /** Appends, and waits until the web UI has drawn the new length. */
  const growTo = async (last: number) => {
    await appendUpTo(last);
    await page.until('#next', String(last + 1));
  };
  const readLastText = () => page.locator('#rows .text').last().textContent();
  return { page, growTo, takeRead, readLastText };
}

describe('the table at the tail', { skip }, () => {
  browserTest('moves to new rows only when it has their texts', async (t) => {
    const { page, growTo, takeRead, readLastText } = await openLog(t, 3);
    await growTo(100);
    await growTo(200);
    assert.equal(await readLastText(), 'm3.');
    await (await takeRead()).continue();
    const nextRead = await takeRead();
    assert.equal(await readLastText(), 'm100.');
    for (const row of await page.row('…').all()) {
      const [box, head] = [
        await row.boundingBox(),
        await page.locator('#heads th').first().boundingBox(),
      ];
      assert(
        box && head && box.y + box.height <= head.y + head.height,
        'a row in view has no text',
      );
    }
    await nextRead.continue();
    await page.row('m200.').waitFor();
  });

  browserTest('shows rows without texts while a read is late', async (t) => {
    const { page, growTo, takeRead, readLastText } = await openLog(t, 100);
    await growTo(200);
    await takeRead();
    await page.evaluate('expireWaits()');
    await page.row(/^200/).waitFor();
    await growTo(300);
    assert.equal(await page.row(/^300/).count(), 1);
    assert.equal(await readLastText(), '…');
  });

  browserTest('shows rows without texts after a failed read, and then their texts', async (t) => {
    const { page, growTo, takeRead, readLastText } = await openLog(t, 100);
    await growTo(200);
    await (await takeRead()).fulfill({ status: 500, headers: { [MOCKED]: 'true' }, body: '' });
    await page.row(/^200/).waitFor();
    assert.equal(await readLastText(), '…');
    await (await takeRead()).continue();
    await page.row('m200.').waitFor();
  });

  browserTest('follows a truncation, and moves on to damaged rows', async (t) => {
    const master = await startRecovered(t, []);
    await mustAppend(master, { messages: range(1, 100).map((seq) => `m${seq}.`) });
    const real = await health(master);
    let json: object = real;
    const page = await open(t, master);
    // Without this channel the web UI polls, so that the test can replace each report.
    await page.addInitScript('delete globalThis.BroadcastChannel');
    await page.route('**/health', (route) =>
      route.fulfill({ headers: { [MOCKED]: 'true' }, json }),
    );
    await page.reload();
    await page.row('m100.').waitFor();
    json = { ...real, length: 50 };
    await page.row('m50.').waitFor();
    assert.equal(await page.locator('#rows .text').last().textContent(), 'm50.');
    json = { ...real, length: 200, damaged: [{ from: 101, to: 200 }] };
    await page.row(/^200damaged/).waitFor();
  });

  browserTest('goes to a seq whose row it has not added yet', async (t) => {
    const { page, growTo } = await openLog(t, 100);
    await growTo(200);
    await page.enter('#place', '150');
    await page.until('#rows tr.aim', /^150/);
  });
});
