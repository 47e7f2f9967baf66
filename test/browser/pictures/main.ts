/**
 * `npm run pictures` takes the web UI screenshots for the docs, each on a new cluster.
 * `npm run pictures -- FOLDER` takes full-page screenshots for review.
 */
import { after, it } from 'node:test';
import type { BrowserContextOptions } from 'playwright-core';
import { mustAppend, setFaults } from '../../support/client.ts';
import { type NodeProcess, startCluster } from '../../support/cluster.ts';
import { range } from '../../support/range.ts';
import type { Cluster } from '../../support/starters.ts';
import { launch, quit, skip } from '../browser.ts';
import { type LogPage, logPage } from '../page.ts';
import { film } from './film.ts';

interface Shot {
  readonly options?: BrowserContextOptions;
  /** Brings the cluster and the web UI into the state to capture. */
  readonly play: (cluster: Cluster<NodeProcess>, page: LogPage) => Promise<void>;
}

const ORDERS = ['3 apples', 'a loaf of bread', '{"order":17,"paid":true}', '2 × tea', 'קפה אחד'];

const SHOTS: Readonly<Record<string, Shot>> = {
  'page-dark': {
    options: { colorScheme: 'dark' },
    play: async ({ master }, page) => {
      await mustAppend(master, { messages: ORDERS });
      await page.click('#self-check-start');
      await page.until('.step[data-state="running"]', 'Msg4, w=1');
      await page.row('Msg4').waitFor();
    },
  },
  'page-phone': {
    options: { viewport: { width: 390, height: 844 }, deviceScaleFactor: 2, isMobile: true },
    play: async ({ master, s2 }, page) => {
      await mustAppend(master, { messages: [...ORDERS, ...ORDERS], w: 'all' });
      await setFaults(s2, { delayMs: 600_000 });
      await page.compose('for all', 'all', 'waiting');
      await page.compose('for two', 'majority', 'acked');
      await page.untilStates('for two', 'visible', 'visible', 'buffered');
    },
  },
  'page-search': {
    play: async ({ master }, page) => {
      for (const from of range(0, 9)) {
        const messages = range(1, 10_000).map((i) => {
          const seq = from * 10_000 + i;
          return seq % 12_345 === 0 ? `order ${seq}: a Loaf of bread` : `order ${seq}: apples`;
        });
        await mustAppend(master, { messages });
      }
      await page.enter('#search', 'loaf');
      await page.button('Show all messages').waitFor();
    },
  },
};

const [folder] = process.argv.slice(2);

after(quit);
for (const [name, { options, play }] of Object.entries(SHOTS)) {
  const path = `${folder ?? 'docs'}/${name}.png`;
  it(path, { skip }, async (t) => {
    const cluster = await startCluster(t, { master: { FAULT_INJECTION: true } });
    const viewport = { width: 1280, height: 720 };
    const page = logPage(
      await (await launch()).newPage({ viewport, reducedMotion: 'reduce', ...options }),
    );
    await page.goto(cluster.master.url);
    await page.untilMode('ok');
    await play(cluster, page);
    // The pointer and the caret would be visible.
    await page.evaluate('document.activeElement.blur()');
    await page.screenshot({ path, fullPage: folder !== undefined });
    await page.close();
  });
}
if (folder === undefined) it('docs/page.png', { skip }, film);
