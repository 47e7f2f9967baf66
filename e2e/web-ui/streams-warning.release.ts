/** The web UI on a log that streams gateways write. */
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { startGateway } from '../../harness/streams/gateway.ts';
import { messages } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { browserTest, open, skip } from '../../harness/ui/browser/browser.ts';
import type { LogPage } from '../../harness/ui/browser/page.ts';

const WARNING = 'Streams gateways write this log.';
const WITH_FAULTS = { master: { FAULT_INJECTION: true } };
const numbered = (count: number) => Array.from({ length: count }, (_, i) => `foreign ${i}`);

async function append({ url }: { url: string }, texts: readonly string[]) {
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify({ messages: texts, w: 1 });
  assert.equal((await fetch(`${url}/messages`, { method: 'POST', headers, body })).status, 201);
}

async function untilWarned(page: LogPage) {
  await page.locator('#composer-streams', { hasText: WARNING }).waitFor();
  await page.locator('#self-check-streams', { hasText: WARNING }).waitFor();
}

describe('the web UI on a log of streams', { skip }, () => {
  browserTest('warns at the first write of a gateway, and appends only if allowed', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    const gateway = await startGateway(t, [master]);
    const page = await open(t, master, { mode: 'ok' });
    await page.click('#more-open');
    await page.locator('#curl').waitFor();
    assert.equal((await fetch(`${gateway.url}/chat`, { method: 'PUT' })).status, 201);
    await untilWarned(page);
    assert(await page.isDisabled('#append'));
    assert(await page.isDisabled('#self-check-start'));
    assert(await page.isHidden('#curl'));
    await page.enter('#text', 'by mistake');
    assert.equal(await page.inputValue('#text'), 'by mistake');
    assert(!page.requests.includes('POST /messages'));

    await page.check('#composer-anyway');
    assert(await page.isVisible('#curl'));
    assert(await page.isDisabled('#self-check-start'));
    await page.compose('on purpose', '1', 'acked');
    assert.equal((await messages(master)).at(-1), 'on purpose');
    await page.check('#self-check-anyway');
    assert(await page.isEnabled('#self-check-start'));
  });

  browserTest('holds early clicks until it has sampled a log with foreign ends', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    const pieces = ['<', '|', '>'].map((marker) => `streams/2${marker}${'x'.repeat(128 * 1024)}`);
    // Far from both ends, so that the table loads none of the pieces.
    await append(master, [...numbered(255), ...pieces, ...numbered(700)]);
    const page = await open(t, master, { mode: 'ok' });
    await untilWarned(page);

    let release = () => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    await page.route(/\/messages\?.*limit=1$/, (route) => released.then(() => route.continue()));
    // On a slow machine, the held request must not time out.
    await page.addInitScript('AbortSignal.timeout = () => new AbortController().signal');
    await page.reload();
    await page.untilMode('ok');
    await page.submit('too early');
    await page.click('#self-check-start');
    release();
    await page.until('#composer-note', 'Nothing was appended.');
    await page.until('#verdict', 'Not run: see the warning above.');
    assert(!page.requests.includes('POST /messages'));
  });

  browserTest('does not warn on messages that only resemble those of a gateway', async (t) => {
    const { master } = await startCluster(t, WITH_FAULTS);
    await append(master, ['streams/2', 'streams/x y', 'see streams/2 ', '["streams/2 ']);
    const page = await open(t, master, { mode: 'ok' });
    await page.compose('Hello', '1', 'acked');
    assert.equal(await page.locator('.streams-warning:visible').count(), 0);
  });
});
