/** Where the web UI sends its token, and what it shows for a token with limited rights. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { describe, type TestContext } from 'node:test';
import { health, mustAppend } from '../../harness/support/http/client.ts';
import { FAST, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';

const TOKENS = { API_TOKEN: 'all-rights', APPEND_TOKEN: 'may-append', READ_TOKEN: 'may-read' };
const AUTH = { authorization: `Bearer ${TOKENS.API_TOKEN}` };
const NODE_DOWN = { tolerated: /ERR_|Failed to load|CORS/, mode: 'ok' };

async function enterToken(page: LogPage, token: string) {
  await page.enter('#token', token);
  await page.locator('#token-form').waitFor({ state: 'hidden' });
}

/** Starts a program with open CORS that serves `html` at `/`, and responds to every other request with `body`. */
async function startStranger(t: TestContext, port: number, body: object, html = '') {
  const seen = { probes: 0, withToken: [] as string[] };
  const server = createServer(({ method, url, headers }, res) => {
    if (headers.authorization !== undefined) seen.withToken.push(`${method} ${url}`);
    if (url === '/health') seen.probes += 1;
    res.writeHead(200, {
      'access-control-allow-origin': '*',
      'access-control-allow-headers': headers['access-control-request-headers'] ?? '',
      [MOCKED]: 'true',
      ...(url === '/' && { 'content-type': 'text/html' }),
    });
    const json = JSON.stringify(body);
    if (url === '/') res.end(html);
    else res.end(headers.accept === 'text/event-stream' ? `data: ${json}\n\n` : json);
  });
  t.after(() => server.close().closeAllConnections());
  await once(server.listen(port, '127.0.0.1'), 'listening');
  return seen;
}

describe('the token in the web UI', { skip, concurrency: 2 }, () => {
  const STRANGERS: Record<string, (own: object) => object> = {
    'another program': () => ({ status: 'ok' }),
    'a node with the same id and another log': (own) => ({ ...own, logId: 'another-log' }),
    'a node with the same id and no log': (own) => ({ ...own, logId: null, length: 0 }),
    'a node with the same log and another id': (own) => ({ ...own, nodeId: 'a-copy' }),
  };
  for (const [name, bodyOf] of Object.entries(STRANGERS)) {
    browserTest(`is not sent to ${name} on the port of a stopped node`, async (t) => {
      const { master, s1 } = await processes.startCluster(t, {
        count: 1,
        master: TOKENS,
        secondary: TOKENS,
      });
      await mustAppend(master, { message: 'first', w: 'all' }, AUTH);
      const page = await open(t, master, NODE_DOWN);
      await enterToken(page, TOKENS.API_TOKEN);
      await page.row('first').waitFor();
      await page.click('#consumers-toggle');
      // First at another address, then at the address that served the web UI.
      const nodes = [s1, master];
      const bodies = await Promise.all(nodes.map(async (node) => bodyOf(await health(node))));
      const html = await (await fetch(master.url)).text();
      for (const node of nodes) await node.stop('SIGKILL');
      await page.untilMode('no-contact');
      for (const [i, { port }] of nodes.entries()) {
        const seen = await startStranger(t, port, bodies[i] as object, html);
        if (port === master.port && name.endsWith('another log')) await page.until('#new-log');
        await waitFor('the web UI to find the responder', () => seen.probes >= 3);
        await page.enter('#place', '10m');
        await page.until('#found', /The request was not sent|requires a token/);
        assert.deepEqual(seen.withToken, []);
        await page.enter('#place', '1');
      }
    });
  }

  browserTest('is not appended if it is pasted a second time', async (t) => {
    const master = await processes.startRecovered(t, [], TOKENS);
    const page = await open(t, master, { mode: 'ok' });
    await enterToken(page, TOKENS.API_TOKEN);
    await page.keyboard.insertText(TOKENS.API_TOKEN);
    assert.equal(await page.inputValue('#text'), '');
    assert.equal(await page.locator('#log-title:focus').count(), 1);
  });

  browserTest('is not sent after a restart that a polling tab has missed', async (t) => {
    const master = await processes.startRecovered(t, [], TOKENS);
    const page = await open(t, master, NODE_DOWN);
    await enterToken(page, TOKENS.API_TOKEN);
    // The second tab takes the stream, and the first tab's polls stall until the restart.
    let isStalled = false;
    let isRestarted = false;
    await page.route('**/health', async (route) => {
      if (isRestarted) await route.fallback();
      isStalled = true;
    });
    await open(t, master, { ...NODE_DOWN, sameBrowserAs: page });
    await waitFor('the first tab to poll', () => isStalled);
    await master.stop('SIGKILL');
    const seen = await startStranger(t, master.port, { status: 'ok' });
    isRestarted = true;
    await page.submit('secret');
    await page.getByText('Nothing was appended. The request was not sent').waitFor();
    assert.deepEqual(seen.withToken, []);
  });

  browserTest('is kept across a failover and the restart of an in-memory master', async (t) => {
    // The master lists this secondary without its name.
    const secondary = await processes.startSecondary(t, { NODE_ID: 'one', ...TOKENS });
    const environment = { ...FAST, ...TOKENS, SECONDARIES: secondary.url };
    const master = await processes.startMaster(t, [], environment);
    const page = await open(t, master, NODE_DOWN);
    await enterToken(page, TOKENS.API_TOKEN);
    await page.compose('before', 'all', 'acked');
    await waitFor('the secondary to be complete', async () => (await health(secondary)).complete);
    await master.stop('SIGKILL');
    await page.untilStatus('live from one');
    await page.row('before').click();
    await page.until('#panel pre', 'before');
    assert.equal(await page.locator('th.node').count(), 2);
    await processes.startMaster(t, [], { ...environment, PORT: master.port });
    await page.untilMode('ok');
    await page.compose('after', 'all', 'acked');
  });

  browserTest('must be entered again when the serving node has a new log', async (t) => {
    const master = await processes.startRecovered(t, [], TOKENS);
    const page = await open(t, master, NODE_DOWN);
    await enterToken(page, TOKENS.API_TOKEN);
    await master.stop('SIGKILL');
    await processes.startRecovered(t, [], { ...TOKENS, PORT: master.port });
    await page.until('#new-log', 'This is a new log');
    await enterToken(page, TOKENS.API_TOKEN);
    await page.compose('in the new log', 'all', 'acked');
  });

  browserTest('shows a 403 as a missing right, and keeps the token', async (t) => {
    const { master } = await processes.startCluster(t, {
      master: { ...TOKENS, FAULT_INJECTION: true },
      secondary: TOKENS,
    });
    await mustAppend(master, { message: 'readable', w: 'all' }, AUTH);
    const page = await open(t, master, { mode: 'ok', tolerated: /403/ });
    await enterToken(page, TOKENS.READ_TOKEN);
    await page.row('readable').waitFor();
    const panel = await page.openNode('s2');
    await page.button('Delay, s2: 5 s').click();
    await page.until('.fault .note', /Not applied.*does not allow.*needs API_TOKEN; got READ/);
    await page.until('.slider:has(#delayMs-s2) .fault-value', 'none');
    assert.equal(await page.isHidden('#token-form'), true);
    await panel.getByText('Use another token').click();
    await enterToken(page, TOKENS.APPEND_TOKEN);
    await page.click('#self-check-start');
    await page.until(
      '#verdict',
      'Not run: the self-check sets faults, which needs an admin token.',
    );
    assert.equal(await page.isHidden('#token-form'), true);
    await page.compose('accepted', 'all', 'acked');
  });
});
