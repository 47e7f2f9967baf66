/** DNS rebinding in a real browser, on whose headers the node's check depends. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, it } from 'node:test';
import { listen } from '../../harness/server/http/listen.ts';
import { messages, mustAppend } from '../../harness/support/http/client.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { launch, PUBLIC_NAME, skip } from '../../harness/ui/browser/browser.ts';

/** Reads and trims, with each set of headers that may hide a browser, and resolves with the distinct statuses. */
const USE_LOG = `(async () => {
  const likeNode = { 'accept-language': '*', 'accept-encoding': 'gzip', 'sec-fetch-mode': 'cors' };
  const range = { range: 'bytes=0-' };
  const statuses = new Set();
  for (const headers of [{}, likeNode, range, { ...likeNode, ...range }, { 'accept-language': '' }]) {
    statuses.add((await fetch('/messages', { headers })).status);
    statuses.add((await fetch('/messages?before=2', { method: 'DELETE', headers })).status);
  }
  return [...statuses];
})()`;

const BROWSERS = {
  'a headless browser': {},
  'a browser that lets the page set its user agent': { userAgent: 'node', locale: 'en' },
};

describe('a page whose host name now points at a tokenless node', { skip }, () => {
  for (const [browser, options] of Object.entries(BROWSERS)) {
    it(`gets 403 in ${browser}`, async (t) => {
      const context = await (await launch()).newContext(options);
      t.after(() => context.close());
      const site = createServer((_, res) => res.end('a site'));
      const port = await listen(t, site);
      const page = await context.newPage();
      await page.goto(`http://${PUBLIC_NAME}:${port}`);
      site.close().closeAllConnections();
      await once(site, 'close');

      const master = await startRecovered(t, [], { PORT: port });
      await mustAppend(master, { message: 'private' });
      assert.deepEqual(await page.evaluate(USE_LOG), [403]);
      assert.deepEqual(await messages(master), ['private']);
    });
  }
});
