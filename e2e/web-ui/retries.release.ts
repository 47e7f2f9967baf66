/** Failed deliveries, the backoff and dropped duplicates in the web UI. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { health, mustAppend, setFaults } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { assertAccessible } from './axe.ts';

const PHONE = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true };

describe('retries in the web UI', { skip, concurrency: 2 }, () => {
  browserTest('shows failures and the backoff on a phone, and keeps a grey counter', async (t) => {
    const { master, s2 } = await startCluster(t);
    const page = await open(t, master, { ...PHONE, mode: 'ok', bypassCSP: true });
    const line = '[data-link="s2"]';
    await setFaults(s2, { errorRate: 1 });
    await mustAppend(master, { message: 'retried', w: 2 });
    await page.until(line, /retry in \d\.\d s\d+ failed deliver.*HTTP 500/);
    const failedColour = `getComputedStyle(document.querySelector('${line} .failed')).color`;
    const colourWhileFailing = await page.evaluate(failedColour);
    const { x, y, width, height } = (await page.locator(line).boundingBox()) ?? assert.fail();
    assert.ok(x + width <= 390 && y + height <= 844, 'the line is on the first screen');
    await assertAccessible(page);
    await page.emulateMedia({ colorScheme: 'light' });
    await setFaults(s2, { errorRate: 0 });
    await page.untilStates('retried', 'visible', 'visible', 'visible');
    const { failedDeliveries } = (await health(master)).secondaries[1];
    await page.until(line, new RegExp(`in sync${failedDeliveries} failed`));
    const grey = await page.evaluate('getComputedStyle(facts).color');
    assert.notEqual(colourWhileFailing, grey);
    assert.equal(await page.evaluate(failedColour), grey);
    await page.openNode('s2');
    await page.until('#panel', /Last failure \(seq 1, backoff .+\): HTTP 500/);
  });

  browserTest('shows the duplicates that a lost ack causes', async (t) => {
    const { master, s1 } = await startCluster(t);
    const page = await open(t, master, { mode: 'ok' });
    await setFaults(s1, { errorAfterApplyRate: 1 });
    let seq = 0;
    // A heartbeat may confirm a message before the master retries it.
    await waitFor('a duplicate', async () => {
      seq += 1;
      await mustAppend(master, { message: `m${seq}`, w: 1 });
      return (await health(master)).secondaries[0].duplicates > 0;
    });
    await page.untilLink('s1', /[1-9]\d* duplicates? dropped/);
  });
});
