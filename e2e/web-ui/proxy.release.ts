/** The web UI behind a reverse proxy that adds a path prefix. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import { assertStatus, mustAppend, post, put, request } from '../../harness/support/http/client.ts';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { startByPath } from './proxy.ts';

/** Creates a consumer with a dead letter, and opens its view at a secondary, which is the only reachable node. */
async function openAtSecondary(
  t: TestContext,
  master: { url: string },
  secondary: { url: string },
) {
  const url = `${master.url}/consumers/mailer`;
  await mustAppend(master, { message: 'receipt', w: 'all' });
  await assertStatus('201 ok', put(url, { maxAttempts: 1 }));
  const { messages } = await assertStatus('200 ok', post(`${url}/pull`, { max: 1 }));
  await assertStatus('200 ok', post(`${url}/pull`, { max: 0, nack: [{ id: messages[0].id }] }));
  const proxy = await startByPath(t, { secondary });
  const tolerated = /ERR_|CORS|Content Security Policy/;
  const page = await open(t, { url: `${proxy.url}/secondary/#consumer=mailer` }, { tolerated });
  await page.until('.dead-letters li', 'receipt');
  return { page, status: async () => (await request(url)).body };
}

describe('the web UI behind a proxy', { skip }, () => {
  browserTest('changes a consumer through a member that is not the master', async (t) => {
    const members = await processes.startMembers(t, 3);
    const master = await members.waitUntilHealthy();
    const { page, status } = await openAtSecondary(t, master, members.others(master)[0] as Member);
    await page.click('#consumer-pause');
    await page.until('#consumer-outcome', 'Paused mailer.');
    await page.button('Retry message 1').click();
    await page.until('#consumer-dead', 'Retried 1 message.');
    const { paused, dead } = await status();
    assert.deepEqual({ paused, dead }, { paused: true, dead: 0 });
    assert(page.requests.includes('POST /secondary/consumers/mailer/pause'));
  });

  browserTest("shows a consumer read-only at a fixed master's secondary", async (t) => {
    const { master, s1 } = await processes.startCluster(t);
    const { page } = await openAtSecondary(t, master, s1);
    await page.until('#consumer-obstacle', 'needs the master; node s1 shows its own copy.');
    await page.until('#consumer-dead', 'Retrying or discarding needs the master');
    for (const name of ['Pause', 'Replay…', 'Reset…', 'Retry message 1', 'Discard message 1'])
      assert.equal(await page.button(name).isDisabled(), true, name);
  });

  browserTest(
    "keeps its path prefix, also with another node's web UI open in a second tab",
    async (t) => {
      const { master, s1 } = await processes.startCluster(t);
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
