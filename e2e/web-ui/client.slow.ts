/** The JavaScript client in a web app whose server proxies requests to the nodes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { messages, setFaults } from '../../harness/support/http/client.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import { AFTER_KEY } from '../../src/lib/protocol/appends/bulk-request.ts';
import { bundle } from './bundle.ts';
import { startByPath } from './proxy.ts';

/** The web app's script. It deletes `randomUUID`, which is unavailable without HTTPS. */
const PROGRAM = `import { ReplicatedLogClient } from './client.ts';
import { EventLog, event } from './events.ts';
delete Crypto.prototype.randomUUID;
const at = (...names) => new ReplicatedLogClient({ nodes: names.map((name) => location.origin + '/' + name) });
const log = at('s1', 'master');
const { acked } = await log.append(['Grüße', 'World'], { w: 'all' });
const seen = [];
for await (const { message } of log.tail()) if (seen.push(message) === 2) break;
const read = await log.read({ afterMyWrites: true });
const rejected = await log.append('', { expectedLength: 1 }).catch((error) => error.problem);
const events = new EventLog(log, { greeted: event() });
await events.append({ type: 'greeted', name: 'Ann' });
for await (const { entries } of events.tailBatches({ types: ['greeted'] })) if (seen.push(entries[0].event.name)) break;
document.title = JSON.stringify({ acked: acked.length, seen, read: read.length, rejected });
at('nobody').append('Hello');
`;

/** Defines `append(url, text, waitMs)`. Its calls do not wait for each other. */
const APPENDER = `import { ReplicatedLogClient } from './client.ts';
let log;
globalThis.append = (url, text, waitMs) => (log ??= new ReplicatedLogClient({ nodes: [url] })).append(text, { w: 2, waitMs });
`;

describe('the client in a browser', () => {
  it('bundles without Node built-ins', async () => {
    assert.doesNotMatch(await bundle(PROGRAM), /(?:from|import|require)[ (]*["']node:/);
  });

  describe('at another origin', { skip }, () => {
    browserTest("sends Log-After-Key, which the nodes' CORS allows", async (t) => {
      const { master, s1 } = await processes.startCluster(t, { count: 1 });
      await setFaults(s1, { errorRate: 1 });
      // The master allows the origin of its secondary. Unlike the web UI, this page has no CSP.
      const page = await open(t, { url: `${s1.url}/livez` }, { tolerated: /favicon/ });
      await page.evaluate(await bundle(APPENDER));
      const ordered = page.waitForResponse((response) => AFTER_KEY in response.request().headers());
      for (const text of ['a', 'b']) {
        await page.evaluate(`void append('${master.url}', '${text}')`);
        await waitFor(text, async () => (await messages(master)).includes(text));
      }
      await setFaults(s1, { errorRate: 0 });
      assert((await ordered).ok());
    });
  });

  describe('behind a proxy', { skip }, () => {
    browserTest('keeps call order after an unnoticed failover', async (t) => {
      const start = () => processes.startCluster(t, { count: 1 });
      const [before, after] = await Promise.all([start(), start()]);
      await setFaults(before.s1, { errorRate: 1 });
      const nodes = { log: before.master };
      const { url } = await startByPath(t, nodes, '<!doctype html><link rel="icon" href="data:,">');
      const page = await open(t, { url }, { tolerated: /Failed to load resource|keeps retrying/ });
      await page.evaluate(await bundle(APPENDER));
      await page.evaluate(`void append('${url}/log', 'a')`);
      await page.evaluate(`append('${url}/log', 'placed', 0)`);
      nodes.log = after.master;
      await page.evaluate(`append('${url}/log', 'b')`);
      assert.deepEqual(await messages(after.master), ['a', 'b']);
    });

    browserTest('appends, reads, tails, and warns about an unreachable node', async (t) => {
      const { master, s1 } = await processes.startCluster(t);
      const html = `<!doctype html><link rel="icon" href="data:,"><script type="module">${await bundle(PROGRAM)}</script>`;
      const { url } = await startByPath(t, { master, s1 }, html);
      const tolerated = /Failed to load resource.*(412|nobody)|append\(\) keeps retrying/;
      const page = await open(t, { url }, { tolerated });
      const title = await waitFor('the page title', async () => (await page.title()) || null);
      assert.deepEqual(JSON.parse(title), {
        acked: 3,
        seen: ['Grüße', 'World', 'Ann'],
        read: 2,
        rejected: 'length-differs',
      });
      await waitFor('a warning', () =>
        page.consoleErrors.some((text) => / keeps retrying .*nobody/.test(text)),
      );
    });
  });
});
