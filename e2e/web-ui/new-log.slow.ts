/** The web UI keeps nothing of a log that has been replaced. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { mustAppend } from '../../harness/support/http/client.ts';
import {
  FAST,
  startCluster,
  startMaster,
  startRecovered,
} from '../../harness/support/nodes/local.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';

const FAULTS = { FAULT_INJECTION: true };
const NODE_DOWN = { mode: 'ok', tolerated: /ERR_|Failed to load|\/health/ };

describe('the web UI after a restart of the nodes', { skip, concurrency: 2 }, () => {
  browserTest('shows one notice and nothing of the old log, and keeps the draft', async (t) => {
    const { master, s1, s2 } = await startCluster(t, { master: FAULTS });
    const page = await open(t, master, NODE_DOWN);
    await page.click('#self-check-start');
    await page.until('#verdict', 'Passed: all 8 steps.');
    await page.row('Msg1').click();
    await page.until('#panel pre', 'Msg1');
    await page.fill('#text', 'a draft');
    await page.fill('#tags', 'paid');
    await Promise.all([master, s1, s2].map((node) => node.stop()));
    await page.untilMode('no-contact');

    await startRecovered(t, [], { ...FAULTS, PORT: master.port });
    await page.until('#new-log', 'This is a new log');
    await page.until('#no-rows', 'No messages yet.');
    assert.doesNotMatch(await page.innerText('body'), /Passed|Msg1|\bs1\b|Lost the connection/);
    await page.press('#text', 'Enter');
    await page.row(/a draft.*paid/).waitFor();
    await page.button('Dismiss').click();
    await page.locator('#new-log').waitFor({ state: 'hidden' });
    await page.reload();
    await page.untilMode('ok');
    assert.equal(await page.isHidden('#new-log'), true);
  });

  browserTest('keeps its state if the master recovers the same log', async (t) => {
    const { master, s1, s2 } = await startCluster(t);
    const page = await open(t, master, NODE_DOWN);
    await page.compose('kept', 'all', 'acked');
    await master.stop();
    await page.until('#facts', 'live from s1');
    const restarted = await startMaster(t, [s1.port, s2.port], { ...FAST, PORT: master.port });
    await page.until('#history', 'Writes are available again.');
    await mustAppend(restarted, { message: 'next' });
    await page.row('next').waitFor();
    await page.untilAppend('kept', 'acked');
    assert.equal(await page.isHidden('#new-log'), true);
  });
});
