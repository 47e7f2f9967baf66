/** The fault controls of a node, and how the web UI draws their effects. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { health, mustAppend, setFaults } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { NEVER_MS } from '../../harness/support/time.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { SETTINGS } from '../../src/lib/server/runtime/config/settings.ts';
import { PROXY_ERRORS, startFailingProxy } from './failing-proxy.ts';

const WITH_FAULTS = { master: { FAULT_INJECTION: true } };
const OPTIONS = { mode: 'ok', tolerated: /\/health/ };

describe('faults in the web UI', { skip, concurrency: 3 }, () => {
  browserTest('charts the lag of a node that is down', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master, OPTIONS);
    await page.button('Take down s2').click();
    await page.untilCard('s2', 'Unhealthy');
    await mustAppend(master, { messages: ['a', 'b', 'c'], w: 2 });
    await page.click('#charts-open');
    await page.until('.chart li', 's2: 3');
  });

  browserTest('draws a delayed message as in flight', async (t) => {
    const { master, s2 } = await startCluster(t, WITH_FAULTS);
    await setFaults(s2, { delayMs: NEVER_MS });
    await mustAppend(master, { messages: ['first', 'second'], w: 2 });
    await waitFor(
      's2 to report both',
      async () => (await health(master)).secondaries[1]?.held === 2,
    );
    const page = await open(t, master, OPTIONS);
    for (const text of ['first', 'second'])
      await page.untilStates(text, 'visible', 'visible', 'sent');
  });

  browserTest('draws a message that has overtaken another as buffered', async (t) => {
    const { master, s2 } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master, OPTIONS);
    await mustAppend(master, { message: 'opens the stream', w: 3 });
    await setFaults(s2, { delayMs: NEVER_MS, reorder: true });
    for (const message of ['first', 'second']) await mustAppend(master, { message, w: 2 });
    await page.untilStates('second', 'visible', 'visible', 'buffered');
    await page.untilStates('first', 'visible', 'visible', 'sent');
  });

  browserTest('offers only delays below the default replication timeout', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    const page = await open(t, master, OPTIONS);
    await page.openNode('s2');
    const max = Number(await page.getAttribute('#delayMs-s2', 'max'));
    const presets = await page.button(/^Delay, s2: \d/).allInnerTexts();
    const longestMs = Math.max(max, ...presets.map((text) => 1000 * Number.parseFloat(text)));
    assert.ok(longestMs < SETTINGS.REPLICATION_TIMEOUT_MS.fallback, `${longestMs} ms`);
  });

  browserTest('reports a change without a response as not confirmed, until it shows', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    const proxy = await startFailingProxy(t, master);
    const page = await open(t, proxy, { mode: 'ok', tolerated: PROXY_ERRORS });
    await page.openNode('s2');
    proxy.failNext(/^PUT .*faults/, 504);
    await page.untilShownBy(/The change is not confirmed/, () =>
      page.button('Delay, s2: 1 s').click(),
    );
    await page.untilCard('s2', /delay\s1\ss/);
    await page.locator('.fault .note:empty').waitFor({ state: 'attached' });
  });
});
