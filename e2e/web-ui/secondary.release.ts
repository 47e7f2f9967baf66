/**
 * The web UI of a secondary shows the master's view if the master is reachable, and otherwise the
 * local log.
 */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { mustAppend } from '../../harness/support/http/client.ts';
import { startCluster, startSecondary } from '../../harness/support/nodes/local.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { assertAccessible } from './axe.ts';

const NODE_DOWN = { tolerated: /ERR_|Failed to load|Content Security Policy/ };

describe('the web UI of a secondary', { skip, concurrency: 2 }, () => {
  browserTest("shows the local log if the master's URL is unknown", async (t) => {
    const { master, s1 } = await startCluster(t);
    await mustAppend(master, { messages: ['a', 'b'] });
    const page = await open(t, s1, {
      mode: 'secondary',
      ...NODE_DOWN,
      hasTouch: true,
      bypassCSP: true,
    });
    await page.untilStatus(/Node s1 is a secondary.*quorum unknown/s);
    await mustAppend(master, { message: '<b>live</b>' });
    await page.untilStates('<b>live</b>', 'visible');
    assert.equal(await page.isDisabled('#append'), true);
    await assertAccessible(page);
    await s1.stop('SIGKILL');
    await page.untilMode('no-contact');
    await page.untilHeader('s1', /Unhealthy.*had 3/);
    await page.untilStates('<b>live</b>', 'stale');
  });

  browserTest('reports that no master has replicated to it, and prompts for a token', async (t) => {
    const alone = await startSecondary(t, { NODE_ID: 's9', API_TOKEN: 'a-secret' });
    const page = await open(t, alone);
    await page.untilMode('no-master');
    await page.untilStatus(/s9 is waiting for a master.*No master has replicated to it yet/s);
    await page.getByLabel('API token').fill('a-secret');
    await page.button('Use token').click();
    await page.getByText('The log is not available yet.').waitFor();
  });
});
