/** The web UI behind a reverse proxy that adds a path prefix. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { mustAppend } from '../support/http/client.ts';
import { startCluster } from '../support/nodes/cluster.ts';
import { browserTest, open, skip } from './browser.ts';
import { startByPath } from './proxy.ts';

describe('the web UI behind a proxy', { skip }, () => {
  browserTest(
    "keeps its path prefix, also with another node's web UI open in a second tab",
    async (t) => {
      const { master, s1 } = await startCluster(t);
      const { url } = await startByPath(t, { master, s1 });
      const page = await open(t, { url: `${url}/master/` });
      await page.compose('behind a proxy', 'all', 'acked');
      await page.click('#more-open');
      assert.match(
        await page.locator('#curl').innerText(),
        new RegExp(`curl ${url}/master/messages`),
      );

      const otherTab = await open(t, { url: `${url}/s1/` }, { sameBrowserAs: page });
      await otherTab.untilStates('behind a proxy', 'visible');
      await mustAppend(master, { message: 'more', w: 'all' });
      await otherTab.untilStates('more', 'visible');
      await page.untilStates('more', 'visible', 'visible', 'visible');
    },
  );
});
