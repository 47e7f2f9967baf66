/**
 * The web UI of a secondary shows the master's view if the master is reachable, and otherwise the
 * local log.
 */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { appended } from '../support/client.ts';
import { startCluster, startSecondary } from '../support/local.ts';
import { suitsReaders } from './axe.ts';
import { itSees, open, skip } from './browser.ts';

const AWAY = { tolerated: /ERR_|Failed to load|Content Security Policy/ };

describe('the page of a secondary', { skip, concurrency: 2 }, () => {
  itSees('shows its own log where nobody says who the master is', async (t) => {
    const { master, s1 } = await startCluster(t);
    await appended(master, { messages: ['a', 'b'] });
    const page = await open(t, s1, { mode: 'secondary', ...AWAY, hasTouch: true, bypassCSP: true });
    await page.untilSaid('s1 is a secondary');
    await appended(master, { message: '<b>live</b>' });
    await page.untilStates('<b>live</b>', 'visible');
    assert.equal(await page.isDisabled('#append'), true);
    await suitsReaders(page);
    await s1.stop('SIGKILL');
    await page.untilMode('no-contact');
    await page.untilHead('s1', /Unhealthy.*had all/);
    await page.untilStates('<b>live</b>', 'was');
  });

  itSees('says that no master has written to it, and asks for a token', async (t) => {
    const alone = await startSecondary(t, { NODE_ID: 's9', API_TOKEN: 'a-secret' });
    const page = await open(t, alone);
    await page.untilMode('no-master');
    await page.untilSaid(/s9 waits for its master.*No master has written to it yet/s);
    await page.getByLabel('API token').fill('a-secret');
    await page.button('Use it').click();
    await page.getByText('The log is not known yet.').waitFor();
  });
});
