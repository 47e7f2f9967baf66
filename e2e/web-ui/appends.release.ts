import assert from 'node:assert/strict';
import { describe } from 'node:test';
import type { Route } from 'playwright-core';
import { append, mustAppend } from '../../harness/support/http/client.ts';
import {
  FAST,
  startCluster,
  startDegraded,
  startMaster,
  startRecovered,
  startSecondary,
} from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';

describe('appends from the web UI', { skip, concurrency: 2 }, () => {
  browserTest('show the nodes they wait for, and do not block other appends', async (t) => {
    const { master, startSecond } = await startDegraded(t);
    const page = await open(t, master, {
      mode: 'degraded',
      viewport: { width: 1280, height: 960 },
    });
    await page.untilStatus('Node s2 is down · writes available');
    // More appends than the browser has connections, so waiting appends must not occupy one.
    for (let i = 1; i <= 8; i += 1) await page.compose(`waits ${i}`, 'all');
    await page.click('#more-open');
    await page.selectOption('#wait', '0');
    await page.compose('not at all', 'all');
    await page.selectOption('#wait', '');
    await page.compose('passes', 'majority', 'acked');
    const waiting = page.locator('#rows tr[data-state="waiting"]', {
      hasText: 'w=3 waits for s2',
    });
    await waiting.nth(7).waitFor();
    await page.untilStates('waits 8', 'visible', 'visible', 'unknown');
    const panel = await page.openNode('s2');
    await panel.getByText(/Never seen.*(Next attempt in|Retrying now).*ECONNREFUSED/).waitFor();
    // Appends tracked by the web UI count as waiting clients, like those that wait on the master.
    await page.untilStatus('8 clients waiting');
    const client = new AbortController();
    append(master, { message: 'elsewhere', w: 3 }, {}, client.signal).catch(() => {});
    await page.untilStatus('9 clients waiting');
    client.abort();
    await page.untilStatus('8 clients waiting');
    await page.untilAppend('still replicating', 'given-up');
    await startSecond();
    await page.untilAppend('waits 1', 'acked');
    await page.untilAppend('acknowledged since', 'given-up');
    await page.untilMode('ok');
    assert.equal(await waiting.count(), 0);
  });

  browserTest('keep waiting while the master is down and while it recovers', async (t) => {
    const s1 = await startSecondary(t, { NODE_ID: 's1' });
    const ports = [s1.port, await freePort()];
    const master = await startRecovered(t, ports, FAST);
    // A process paused by SIGSTOP would not exit.
    t.after(() => s1.resume());
    const page = await open(t, master, {
      mode: 'degraded',
      tolerated: /ERR_|503|Content Security Policy/,
    });
    await page.compose('patient', 'all', 'waiting');
    s1.pause();
    await master.stop('SIGKILL');
    await page.untilMode('no-contact');
    await startMaster(t, ports, { ...FAST, PORT: master.port });
    await page.untilMode('recovering');
    s1.resume();
    // The restarted master has lost its state, and the other secondary may have acknowledged
    // entries.
    await page.untilStatus(
      'Blocked: s2 does not respond and may store messages that were acknowledged',
    );
    await startSecondary(t, { NODE_ID: 's2', PORT: ports[1] as number });
    await page.untilMode('ok');
    await page.untilAppend('patient', 'acked');
  });

  browserTest('report a lost log, and an unknown outcome when there is no response', async (t) => {
    const s1 = await startSecondary(t, { NODE_ID: 's1' });
    const master = await startRecovered(t, [s1.port], FAST);
    const page = await open(t, master, { mode: 'ok', tolerated: /ERR_|Content Security Policy/ });
    await page.compose('lost', 'all', 'acked');
    await master.stop('SIGKILL');
    await s1.stop('SIGKILL');
    await page.untilMode('no-contact');
    await page.compose('unanswered', 'all', 'unknown');
    await page.untilAppend('it may or may not be in the log', 'unknown');
    await startMaster(t, [], { ...FAST, PORT: master.port });
    await page.until('#new-log', 'This is a new log');
    await page.untilMode('ok');
    assert.equal(await page.locator('#outbox li, th[data-node="s1"]').count(), 0);
  });

  browserTest('work with the keyboard alone, in a logical tab order', async (t) => {
    const { master } = await startCluster(t, { master: { FAULT_INJECTION: true } });
    const page = await open(t, master, { mode: 'ok' });
    await page.locator('th[data-node="s2"]').waitFor();
    const focused = () =>
      page.evaluate('document.activeElement.id || document.activeElement.innerText.slice(0, 2)');
    const seen: unknown[] = [];
    for (let i = 0; i < 28; i += 1) {
      await page.keyboard.press('Tab');
      seen.push(await focused());
    }
    const inDiagram = ['cluster-toggle', 'ma', 'Ta', 's1', 'Ta', 's2', 'Ta'];
    assert.deepEqual(seen.splice(0, 8), ['skip', ...inDiagram]);
    const inLog = ['search', 'place', 's2', 'text', 'w', 'append'];
    const expected = [...inLog, 'self-check-start', 'consumers-toggle'];
    const positions = expected.map((id) => seen.indexOf(id));
    assert.deepEqual(
      positions,
      positions.toSorted((a, b) => a - b),
      `${seen}`,
    );
    assert.ok(!positions.includes(-1), `${seen}`);
    await page.locator('th[data-node="s2"] button').focus();
    await page.keyboard.press('Enter');
    await page.locator('#delayMs-s2:enabled').focus();
    await page.keyboard.press('ArrowRight');
    await page.until('.slider', '0.1 s');
    await page.keyboard.press('Escape');
    assert.equal(await focused(), 's2');
    await page.focus('#text');
    await page.keyboard.type('by keyboard');
    await page.keyboard.press('Enter');
    await page.row('by keyboard').waitFor();
    assert.equal(await focused(), 'text');
  });

  browserTest('prompt for a required token, validate it and reuse it', async (t) => {
    const environment = { API_TOKEN: 'a-secret', FAULT_INJECTION: true };
    const { master, s1 } = await startCluster(t, {
      master: environment,
      secondary: environment,
    });
    const page = await open(t, master, { mode: 'ok', tolerated: /401|503.*s1\/faults/ });
    assert.deepEqual([...new Set(page.requests)], ['GET /', 'GET /health']);
    const enterToken = (token: string) => page.enter('#token', token);
    await page.submit('with a token');
    await page.getByText('Nothing was appended. The node requires a token').waitFor();
    // This token cannot be sent in a header.
    await enterToken('falsch→');
    await page.getByText('A token may contain only printable ASCII characters').waitFor();
    // No other request uses the token while it is being validated.
    const intercepted = new Promise<Route>((resolve) => page.route('**/messages?limit=1', resolve));
    await enterToken('a-wrong-one');
    const validation = await intercepted;
    await s1.stop();
    await page.untilHeader('s1', 'Unhealthy');
    await validation.continue();
    await page.unroute('**/messages?limit=1');
    await page.getByText('Invalid token.').waitFor();
    await enterToken('a-secret');
    await page.locator('#token-form').waitFor({ state: 'hidden' });
    assert.equal(await page.inputValue('#text'), 'with a token');
    await page.compose('with a token', 'majority', 'acked');
    await mustAppend(master, { message: 'x', w: 2 }, { authorization: 'Bearer a-secret' });
    await page.row('x').waitFor();
    await page.openNode('s2');
    await page.locator('#delayMs-s2:enabled').waitFor();
  });
});
