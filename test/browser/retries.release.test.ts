/** Failed deliveries, the backoff and dropped duplicates in the web UI. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { health, mustAppend, setFaults } from '../support/http/client.ts';
import { startCluster } from '../support/nodes/local.ts';
import { waitFor } from '../support/wait.ts';
import { assertAccessible } from './axe.ts';
import { browserTest, open, skip } from './browser.ts';

const PHONE = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true };

describe('retries in the web UI', { skip, concurrency: 2 }, () => {
  browserTest('shows failures and the backoff on a phone, and keeps the counter', async (t) => {
    const { master, s2 } = await startCluster(t);
    const page = await open(t, master, { ...PHONE, mode: 'ok', bypassCSP: true });
    const line = '[data-retries="s2"]';
    await setFaults(s2, { errorRate: 1 });
    await mustAppend(master, { message: 'retried', w: 2 });
    await page.until(
      line,
      /\d+ failed.*retry in \d\.\d s.*Last failure \(seq 1, backoff .+\): HTTP 500/,
    );
    const { x, y, width, height } = (await page.locator(line).boundingBox()) ?? assert.fail();
    assert.ok(x + width <= 390 && y + height <= 844, 'the line is on the first screen');
    await assertAccessible(page);
    await setFaults(s2, { errorRate: 0 });
    await page.untilStates('retried', 'visible', 'visible', 'visible');
    const { failedDeliveries } = (await health(master)).secondaries[1];
    await page.until(line, new RegExp(`^s2${failedDeliveries} failed.*all delivered.*seq 1`));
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
    await page.until('[data-retries="s1"]', /[1-9]\d* duplicates? dropped/);
  });
});
