/** The web UI shows the cluster as it is, whatever the tab has seen before. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { mustAppend, setFaults } from '../../harness/support/http/client.ts';
import {
  FAST,
  startCluster,
  startElected,
  startMaster,
  startRecovered,
  startSecondary,
} from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { NEVER_MS } from '../../harness/support/time.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { PROXY_ERRORS, startFailingProxy } from './failing-proxy.ts';

const FAULTS = { FAULT_INJECTION: true };
const PARTITION = { partitionMs: 120_000 };
const NODE_DOWN = /ERR_|Failed to load|\/health/;

describe('the state of the cluster in the web UI', { skip, concurrency: 3 }, () => {
  browserTest('shows two members as taken down in a new page, and no election', async (t) => {
    const [, master, ...others] = await startElected(t, SHORT_ELECTION_TIMEOUT);
    for (const node of others) await setFaults(node, PARTITION);
    const page = await open(t, master, { tolerated: NODE_DOWN });
    await page.until('.vacancy');
    await page.reload();
    for (const { id } of others) await page.untilCard(id, /taken down .*back in .*Bring back$/);
    await page.untilStatus(/No quorum.*no majority/s);
    assert.doesNotMatch(await page.innerText('body'), /election is in progress/);
    await page.button(`Bring back ${others[0].id}`).click();
    await page.until('#history', `Node ${others[0].id} is brought back`);
    await page.untilStatus(`Node ${others[1].id} is down · writes available`);
  });

  browserTest('shows a node as taken down after a restart of the fixed master', async (t) => {
    const { master, s1, s2 } = await startCluster(t, { master: FAULTS });
    const page = await open(t, master, { mode: 'ok', tolerated: NODE_DOWN });
    await page.button('Take down s2').click();
    await page.untilCard('s2', /Unhealthy .*back in/);
    await master.stop();
    await page.until('#facts', 'live from s1');
    await page.untilCard('master', 'Bring back…');
    await startMaster(t, [s1.port, s2.port], { ...FAST, ...FAULTS, PORT: master.port });
    await page.until('#facts', 'live from master');
    await page.waitForResponse((got) => got.url().endsWith('/s2/faults') && got.ok());
    await page.untilCard('s2', /back in .*Bring back$/);
    await page.button('Bring back s2').click();
    await page.untilMode('ok');
  });

  browserTest("lists a secondary's own log, and links to the master's web UI", async (t) => {
    const PORT = await freePort();
    const MASTER_URL = `http://127.0.0.1:${PORT}`;
    const s1 = await startSecondary(t, { ...FAULTS, NODE_ID: 's1', MASTER_URL });
    const master = await startRecovered(t, [s1.port], { ...FAST, ...FAULTS, PORT });
    await mustAppend(master, { message: 'on both' });
    await setFaults(s1, { delayMs: NEVER_MS });
    await mustAppend(master, { message: 'delayed', w: 1 });
    const page = await open(t, s1, { mode: 'secondary' });
    const hosts = new Set<string>();
    page.on('request', (sent) => hosts.add(new URL(sent.url()).origin));
    // The web UI looks for the master once a second.
    for (let i = 0; i < 3; i += 1) await page.waitForResponse('**/health');
    assert.deepEqual([...hosts], [s1.url]);
    assert.deepEqual(await page.locator('#rows .text').allTextContents(), ['on both']);
    await page.click('#mode a:has-text("Open the web UI of the master")');
    await page.untilStates('delayed', 'visible', 'sent');
  });

  browserTest('shows a master as taken down before its heartbeats fail', async (t) => {
    const { master } = await startCluster(t, {
      master: { ...FAULTS, UNHEALTHY_AFTER_MISSES: 1000 },
    });
    const page = await open(t, master, { mode: 'ok', tolerated: NODE_DOWN });
    await page.button('Take down master').click();
    await page.untilStatus('Node master is taken down · losing the quorum');
    await page.untilCard('master', /master taken down .*Bring back$/);
    await page.button('Bring back master').click();
    await page.until('#history', 'Node master is brought back');
  });

  browserTest('shows "Take down" as not confirmed until its effect shows', async (t) => {
    const { master } = await startCluster(t, { master: FAULTS });
    const proxy = await startFailingProxy(t, master);
    const tolerated = new RegExp(`${PROXY_ERRORS.source}|${NODE_DOWN.source}`);
    const page = await open(t, proxy, { mode: 'ok', tolerated });
    // The reads wait, so that the note is seen before the state replaces it.
    const noted = page.until('#cluster-note', 'Taking down s2 is not confirmed');
    await page.route('**/faults', async (route) => {
      if (route.request().method() === 'GET') await noted;
      await route.fallback();
    });
    await page.waitForRequest('**/faults');
    proxy.failNext(/^PUT .*s2\/faults/, 502);
    await page.button('Take down s2').click();
    await noted;
    await page.untilCard('s2', 'back in');
    await page.locator('#cluster-note:empty').waitFor({ state: 'attached' });
  });
});
