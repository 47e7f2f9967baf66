/** The web UI shows a value that it does not know as unknown, never as zero or empty. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { mustAppend } from '../../harness/support/http/client.ts';
import { FAST, processes } from '../../harness/support/nodes/processes.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';

const NODE_DOWN = { tolerated: /ERR_|Failed to load|CORS/ };

describe('unknown values in the web UI', { skip, concurrency: 2 }, () => {
  browserTest('shows the lengths that a recovering master has polled, and no lag', async (t) => {
    const { master, s1, s2 } = await processes.startCluster(t);
    await mustAppend(master, { messages: ['a', 'b', 'c'], w: 3 });
    for (const node of [s2, master]) await node.stop('SIGKILL');
    const restarted = await processes.startMaster(t, [s1.port, s2.port], FAST);
    const page = await open(t, restarted, { ...NODE_DOWN, mode: 'recovering' });
    await page.untilHeader('s1', 'has 3');
    await page.untilHeader('s2', 'lag ?');
    await page.untilHeader('master', 'no log yet');
    await page.until('#facts', 'length unknown');
    await page.until('#next', '?');
    await (await page.openNode('s1')).getByText('It has 3 messages; its lag is unknown.').waitFor();
    await page.click('#charts-open');
    await page.until('#panel', /unknown.*s1: unknowns2: unknown/);
  });

  browserTest('shows no lag and no missing messages for a node never seen', async (t) => {
    const { master, startSecond } = await processes.startDegraded(t);
    await mustAppend(master, { message: 'a', w: 2 });
    const page = await open(t, master, NODE_DOWN);
    await page.untilStates('a', 'visible', 'visible', 'unknown');
    await page.untilHeader('s2', 'lag ?');
    await page.untilCard('s2', 'length unknown');
    await (await page.openNode('s2')).getByText('its length and lag are unknown').waitFor();
    await page.until('#panel', /Last failure \(backoff/);
    await startSecond();
    await page.untilHeader('s2', 'in sync');
  });

  browserTest('keeps the quorum after a fixed master is killed, and shows stale', async (t) => {
    const { master, secondaries } = await processes.startCluster(t);
    await mustAppend(master, { message: 'a', w: 3 });
    const page = await open(t, master, { ...NODE_DOWN, mode: 'ok' });
    await page.click('#charts-open');
    await page.until('#panel', /0 by all clients.*s1: 0s2: 0/);
    await master.stop('SIGKILL');
    await page.until('#facts', /quorum size 2.*live from s1/);
    await page.until('#history', 'Writes are unavailable: the master is unreachable.');
    assert.doesNotMatch(await page.innerText('body'), /1 of 1/);
    await page.untilStatus('Its data may be out of date');
    await page.untilHeader('s1', /stale.*has 1/);
    await page.untilHeader('s2', /unknown.*had 1/);
    for (const node of secondaries) await node.stop('SIGKILL');
    await page.untilMode('no-contact');
    await page.until('#panel', /unknown.*s1: unknowns2: unknown/);
    assert.doesNotMatch(await page.innerText('#panel'), /by all clients/);
    assert.equal(await page.locator('#w option').count(), 3);
  });

  browserTest('shows a secondary that has lost its master as stale', async (t) => {
    const { master, s1 } = await processes.startCluster(t, { count: 1 });
    await mustAppend(master, { message: 'a', w: 2 });
    const page = await open(t, s1, NODE_DOWN);
    await master.stop('SIGKILL');
    await page.untilStatus(/Node s1 is stale.*quorum unknown.*may be out of date/s);
    await s1.stop('SIGKILL');
    await page.untilMode('no-contact');
    assert.equal(await page.textContent('#w'), 'w unknown');
  });
});
