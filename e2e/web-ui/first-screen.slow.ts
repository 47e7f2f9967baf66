/** What the web UI shows without a click: each secondary's status and faults, and a log in memory. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { setFaults } from '../../harness/support/http/client.ts';
import { newDiskCluster, startCluster, startMembers } from '../../harness/support/nodes/local.ts';
import { PROCESSES } from '../../harness/support/nodes/node-process.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';

const NODE_DOWN = { tolerated: /ERR_|Failed to load|CORS/ };
const PHONE = { width: 360, height: 740 };
const selectSecondary = (id: string) => `[data-card="${id}"]`;

describe('the first screen of the web UI', { skip, concurrency: 3 }, () => {
  browserTest('shows faults from the environment and from other clients on a phone', async (t) => {
    const { master, s1, s2 } = await startCluster(t, {
      master: { FAULT_INJECTION: true },
      secondary: { FAULT_DELAY_MS: 50 },
    });
    const page = await open(t, master, { viewport: PHONE });
    await page.until(selectSecondary('s1'), /s1 secondary Healthy .* delay\s0.05\ss/);
    await setFaults(s1, { delayMs: 0 });
    await setFaults(s2, { errorRate: 0.001, errorAfterApplyRate: 0.5, reorder: true });
    await page.until(selectSecondary('s1'), /s1 secondary Healthy .* no faults/);
    await page.until(selectSecondary('s2'), 'errors 0.1 %, lost acks 50 %, out of order');
    for (const selector of [selectSecondary('s2'), '#memory-only', '#append']) {
      const { x, y, width, height } = (await page.locator(selector).boundingBox()) ?? assert.fail();
      assert(x + width <= PHONE.width && y + height <= PHONE.height, `${selector} is cut off`);
    }
  });

  for (const [status, misses] of [
    ['Suspected', 1000],
    ['Unhealthy', 2],
  ] as const) {
    browserTest(`shows a stopped secondary as ${status}`, async (t) => {
      const { master, s2 } = await startCluster(t, {
        master: {
          HEARTBEAT_INTERVAL_MS: 100,
          SUSPECTED_AFTER_MISSES: 1,
          UNHEALTHY_AFTER_MISSES: misses,
        },
      });
      const page = await open(t, master, { mode: 'ok' });
      await s2.stop();
      await page.until(selectSecondary('s2'), `s2 secondary ${status}`);
    });
  }

  browserTest('shows the secondaries of the new master after a failover', async (t) => {
    const members = await startMembers(t);
    const master = await members.waitUntilHealthy();
    const page = await open(t, master, NODE_DOWN);
    for (const { id } of members.others(master)) await page.until(selectSecondary(id), 'no faults');
    await master.kill();
    await page.until(selectSecondary(master.id), /secondary Unhealthy .*Bring back…/);
    for (const { process } of members.others(master)) await setFaults(process, { delayMs: 10 });
    await page.until('#nodes', 'delay 0.01 s');
    assert.equal(await page.locator('[data-link]:visible').count(), 2);
  });

  browserTest('warns of a log in memory, but not of a log on disk', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const page = await open(t, master);
    await page.until('#memory-only', 'master: log in memory only');
    const cluster = newDiskCluster(t);
    await cluster.start('s1');
    await cluster.start('s2');
    await page.goto((await cluster.startRecovered({}, PROCESSES)).url);
    await page.until('#storage', 'Disk');
    assert.equal(await page.isHidden('#memory-only'), true);
  });
});
