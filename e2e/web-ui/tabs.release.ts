/** Many tabs in one browser, which allows only six connections per node. */
import { describe, type TestContext } from 'node:test';
import type { Request } from 'playwright-core';
import { mustAppend } from '../../harness/support/http/client.ts';
import { startCluster, startDegraded, startSecondary } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';

/** Opens more tabs than the browser has connections per node. */
async function openTabs(t: TestContext, node: { url: string }, tolerated = /^$/) {
  const pages: LogPage[] = [];
  while (pages.length < 7) pages.push(await open(t, node, { sameBrowserAs: pages[0], tolerated }));
  return pages as [LogPage, ...LogPage[]];
}

/** Freezes or resumes the page, as browsers do with background tabs. */
async function setState(page: LogPage, state: 'frozen' | 'active'): Promise<void> {
  const session = await page.context().newCDPSession(page);
  await session.send('Page.setWebLifecycleState', { state });
}

describe('seven tabs of the web UI', { skip }, () => {
  browserTest(
    'all append and stay live, also after the streaming tab is closed or frozen',
    async (t) => {
      const { master, startSecond } = await startDegraded(t);
      // On a busy machine a tab searches for another master, also at the secondary that is down.
      const pages = await openTabs(t, master, /ERR_CONNECTION_REFUSED .*\/health/);
      // Each tab has a waiting append, and a further append still succeeds.
      for (const page of pages) await page.compose('waiting', 'all', 'waiting');
      await pages[0].compose('passes', 'majority', 'acked');
      for (const page of pages) await page.untilStatus('8 messages');

      await (pages.pop() as LogPage).close();
      await mustAppend(master, { message: 'after a tab was closed', w: 2 });
      for (const page of pages) await page.untilStatus('9 messages');
      const frozen = pages.pop() as LogPage;
      await setState(frozen, 'frozen');
      await mustAppend(master, { message: 'after a tab was frozen', w: 2 });
      for (const page of pages) await page.untilStatus('10 messages');
      await setState(frozen, 'active');
      await frozen.untilStatus('10 messages');

      await startSecond();
      for (const page of pages)
        await page.locator('#log [data-state="waiting"]').first().waitFor({ state: 'detached' });
    },
  );

  browserTest(
    'keep one health stream, in the visible tab, and close it when that tab freezes',
    async (t) => {
      const pages = await openTabs(t, (await startCluster(t)).master);
      const streams = new Map<Request, LogPage>();
      for (const page of pages) {
        page.on('request', (request) => {
          const isStream = request.headers().accept === 'text/event-stream';
          if (isStream && request.url().endsWith('/health')) streams.set(request, page);
        });
        page.on('requestfailed', (request) => streams.delete(request));
      }
      for (const page of pages) {
        await page.evaluate("document.dispatchEvent(new Event('visibilitychange'))");
        await waitFor('one stream', () => streams.size === 1 && [...streams.values()][0] === page);
      }
      await pages.at(-1)?.evaluate("document.dispatchEvent(new Event('freeze'))");
      await waitFor('no stream', () => streams.size === 0);
    },
  );

  browserTest('all stay live on a secondary, and detect its failure and restart', async (t) => {
    const { master, s1 } = await startDegraded(t);
    const pages = await openTabs(t, s1, /ERR_/);
    await mustAppend(master, { message: 'for all', w: 2 });
    for (const page of pages) await page.until('#rows', 'for all');
    await s1.stop('SIGKILL');
    for (const page of pages) await page.untilMode('no-contact');
    await startSecondary(t, { NODE_ID: 's1', PORT: s1.port });
    for (const page of pages) await page.untilMode('secondary');
  });

  browserTest('fall back to polling without BroadcastChannel', async (t) => {
    const { master } = await startDegraded(t);
    const page = await open(t, master);
    await page.addInitScript('delete globalThis.BroadcastChannel');
    await page.reload();
    await page.untilMode('degraded');
    await mustAppend(master, { message: 'a', w: 2 });
    await page.untilStatus('1 message');
  });
});
