/**
 * `npm run pictures` takes the web UI screenshots for the docs, each on a new cluster.
 * `npm run pictures -- FOLDER` takes full-page screenshots for review. Both need ffmpeg.
 */
import { execFileSync } from 'node:child_process';
import { after, it } from 'node:test';
import type { BrowserContextOptions } from 'playwright-core';
import { mustAppend, setFaults } from '../../../harness/support/http/client.ts';
import { type NodeProcess, processes } from '../../../harness/support/nodes/processes.ts';
import type { Cluster } from '../../../harness/support/nodes/starters.ts';
import { range } from '../../../harness/support/range.ts';
import { launch, quit, skip } from '../../../harness/ui/browser/browser.ts';
import { type LogPage, logPage } from '../../../harness/ui/browser/page.ts';
import { shopEvents } from '../shop.ts';
import { film, paletteFilter } from './film.ts';
import { openShop } from './shop-traffic.ts';

interface Shot {
  readonly options?: BrowserContextOptions;
  /** Brings the cluster and the web UI into the state to capture. */
  readonly play: (cluster: Cluster<NodeProcess>, page: LogPage) => Promise<void>;
}

const DESKTOP = { width: 1440, height: 860 };

const SHOTS: Readonly<Record<string, Shot>> = {
  'page-dark': {
    options: { colorScheme: 'dark', viewport: { width: 1280, height: 800 } },
    play: async ({ master, secondaries, s2 }, page) => {
      for (const node of secondaries)
        await setFaults(node, { errorRate: 0.25, errorAfterApplyRate: 0.5 });
      for (const seq of range(1, 8)) await mustAppend(master, { ...shopEvents([seq]), w: 'all' });
      await setFaults(s2, { errorRate: 1 });
      await page.openNode('s2');
      await page.compose('Needs all three nodes', 'all', 'waiting');
      await page.untilCard('s2', 'errors 100 %');
      await page.untilLink('s2', /retry in [1-9]/);
    },
  },
  'page-phone': {
    options: { viewport: { width: 390, height: 844 }, deviceScaleFactor: 2, isMobile: true },
    play: async ({ master }, page) => {
      await mustAppend(master, { ...shopEvents(range(1, 10)), w: 'all' });
      await page.button('Take down s2').click();
      await page.compose('for all', 'all', 'waiting');
      await page.compose('for two', 'majority', 'acked');
      await page.untilCard('s2', 'Unhealthy');
      await page.untilLink('s2', /retry in [1-9]/);
    },
  },
  'page-log': {
    options: { viewport: DESKTOP },
    play: async ({ master }, page) => {
      const runSecond = await openShop(master);
      await page.click('#consumers-toggle');
      for (const second of range(1, 3)) await runSecond(second);
      await page.until('[data-consumer="warehouse"]', 'idle');
    },
  },
  'page-consumer': {
    options: { viewport: { ...DESKTOP, height: 1040 } },
    play: async ({ master }, page) => {
      const runSecond = await openShop(master);
      await page.goto(`${master.url}/#consumer=mailer`);
      for (const second of range(1, 55)) await runSecond(second);
    },
  },
};

const [folder] = process.argv.slice(2);

after(quit);
for (const [name, { options, play }] of Object.entries(SHOTS)) {
  const path = `${folder ?? 'docs/images'}/${name}.png`;
  it(path, { skip }, async (t) => {
    const cluster = await processes.startCluster(t, {
      master: { FAULT_INJECTION: true, STARTED_BY: 'make' },
    });
    const viewport = { width: 1280, height: 720 };
    const page = logPage(
      await (await launch()).newPage({ viewport, reducedMotion: 'reduce', ...options }),
    );
    await page.goto(cluster.master.url);
    await page.untilMode('ok');
    await play(cluster, page);
    // The pointer and the caret would be visible.
    await page.evaluate('document.activeElement.blur()');
    await page.mouse.move(0, 0);
    const input = await page.screenshot({ fullPage: folder !== undefined });
    execFileSync('ffmpeg', ['-v', 'error', '-y', '-i', '-', '-vf', paletteFilter(128), path], {
      input,
    });
    await page.close();
  });
}
if (folder === undefined) it('docs/images/page.png', { skip }, film);
