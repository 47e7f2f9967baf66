/** A time before the start of a trimmed log selects fewer messages than it names, which the web UI reports. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { MAILER_VIEW } from './mailer.ts';

/** Starts a log with the seqs 3 and 4. `timeOfLast` is after the time of seq 3. */
async function startTrimmed(t: TestContext) {
  const master = await startRecovered(t, []);
  const client = clientOf([master]);
  await client.append(['a', 'b', 'c']);
  const timeOfLast = new Date(Math.ceil(Date.now() / 1000 + 0.1) * 1000);
  await waitFor('the next second', () => Date.now() > timeOfLast.getTime() + 100);
  await client.append('d');
  await client.trim(3);
  await client.createConsumer('mailer', { from: 'end' });
  return { master, client, timeOfLast: timeOfLast.toISOString() };
}

describe('a typed time in a trimmed log', { skip, concurrency: 2 }, () => {
  browserTest('reports the trim in "Go to", unless an older message is retained', async (t) => {
    const { master, client, timeOfLast } = await startTrimmed(t);
    const page = await open(t, master, { mode: 'ok' });
    await page.enter('#place', '1h');
    await page.until('#found', 'Messages before seq 3 are trimmed, and some may be from after');
    await page.enter('#place', timeOfLast);
    await page.until('#found', 'Seq 4 is the first message since');
    await page.enter('#place', '1h');
    await page.until('#found', 'Messages before seq 3');
    await client.trim(4);
    await page.locator('#rows .text', { hasText: 'c' }).waitFor({ state: 'detached' });
    assert.match(await page.innerText('#found'), /some may be from after/);
    await client.trim(5);
    await page.enter('#place', '1h');
    await page.until('#found', 'All messages are trimmed, and some may be from after');
  });

  for (const action of ['replay', 'reset']) {
    browserTest(`reports the trim in the preview of a ${action}`, async (t) => {
      const { master, timeOfLast } = await startTrimmed(t);
      const page = await open(t, { url: master.url + MAILER_VIEW });
      await page.click(`#consumer-${action}`);
      await page.fill('[name="since"]', '1h');
      await page.until('#reset-preview', 'seq 3. Earlier messages are trimmed, and some may be');
      assert.doesNotMatch(await page.innerText('#reset-preview'), /first since|Nothing is dropped/);
      await page.fill('[name="since"]', timeOfLast);
      await page.until('#reset-preview', 'seq 4, the first since');
    });
  }
});
