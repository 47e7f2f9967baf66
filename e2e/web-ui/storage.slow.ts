/** The web UI shows what will stop appends or drop a message, before it does. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import { append, assertStatus, mustAppend, post, put } from '../../harness/support/http/client.ts';
import { newDiskCluster, startRecovered } from '../../harness/support/nodes/local.ts';
import { PROCESSES, SMALL_DISK } from '../../harness/support/nodes/node-process.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { assertAccessible } from './axe.ts';

const PHONE = { bypassCSP: true, viewport: { width: 320, height: 700 } };
/** Messages that count 100 bytes each. */
const filler = (count: number) => ({ messages: Array(count).fill('x'.repeat(93)) });

/** Starts a master whose consumer `hooks` has snoozed its only message. */
async function startSnoozed(t: TestContext, holdRetention: boolean) {
  const master = await startRecovered(t, [], {
    MAX_LOG_BYTES: '10KiB',
    RETAIN_MESSAGES: 20,
    RETAIN_MS: 0,
  });
  const url = `${master.url}/consumers/hooks`;
  await assertStatus('201 ok', put(url, { tags: ['job'], holdRetention }));
  await mustAppend(master, { message: 'job', tags: ['job'] });
  const [{ id }] = (await assertStatus('200 ok', post(`${url}/pull`, { max: 1 }))).messages;
  await assertStatus(
    '200 ok',
    post(`${url}/pull`, { max: 0, snooze: [{ id, retryMs: 3_600_000 }] }),
  );
  return master;
}

describe('storage in the web UI', { skip, concurrency: 2 }, () => {
  browserTest('marks a snoozed message for which retention will wait', async (t) => {
    const master = await startSnoozed(t, false);
    await mustAppend(master, filler(12));
    const page = await open(t, master, PHONE);
    await page.until('#consumer-alert', 'hooks will hold the log');
    await page.click('#consumer-alert');
    await page.until('#consumer-figures', /Oldest unfinished\d.*6\d% of the retentionLagnone/);
    await page.until('#consumer-warning', 'it will hold the log');
    await page.until('[data-consumer="hooks"]', /will hold the log.*Oldest\d/);
  });

  browserTest(
    'warns of a held log, names its holder when it is full, and can free it',
    async (t) => {
      const master = await startSnoozed(t, true);
      await mustAppend(master, filler(85));
      const page = await open(t, master, { ...PHONE, mode: 'ok', tolerated: /507/ });
      await page.until('#storage-alert', /Log 83% full · 1\.\d+ KiB left/);
      await page.until('#storage', /Log8\.\d+ KiB of 10 KiB.*Retention20 messages/);
      await page.until('#consumer-alert', 'hooks holds the log');

      await waitFor('a full log', async () => (await append(master, filler(1))).status === 507);
      await page.untilStatus('The log is full · writes unavailable');
      await page.until('#mode-why', /of hooks hold the log.*consumers delete hooks/);
      await page.untilHeader('master', 'not writable');
      await page.submit('x'.repeat(93));
      await page.until('#composer-note', 'Nothing was appended. The log is full');
      await assertAccessible(page);

      await page.click('#consumer-alert');
      await page.button('Discard message 1').click();
      await page.click('dialog[open] [type="submit"]');
      await page.untilMode('ok');
      await page.until('#storage', /Log2(\.\d+)? KiB of 10 KiB/);
      assert.equal(await page.isVisible('#storage-alert'), false);
      await page.locator('#composer-note:empty').waitFor({ state: 'attached' });
    },
  );

  browserTest("has a secondary's full disk as the headline", async (t) => {
    const cluster = newDiskCluster(t);
    await cluster.start('s1', {}, SMALL_DISK);
    await cluster.start('s2');
    const master = await cluster.startRecovered({}, PROCESSES);
    const page = await open(t, master, { mode: 'ok', tolerated: /CORS|ERR_FAILED/ });
    await page.until('#storage', /Disk[\d.]+ \w+ of [\d.]+ \w+.* left/);
    await mustAppend(master, { ...filler(6000), w: 1 });
    await page.untilStatus('The disk is full on s1');
  });
});
