/** Cross-origin requests from one member's web UI to another member. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import { DEADLINE_MS } from '../../harness/support/wait.ts';
import { launch, skip } from '../../harness/ui/browser/browser.ts';

/**
 * Appends, reads twice, sends an invalid request and waits for an event. Resolves with what the
 * script was allowed to read.
 */
const USE = `async (url) => {
  const headers = { 'content-type': 'application/json', 'idempotency-key': url + location.host };
  const body = JSON.stringify({ message: 'x' });
  const written = await fetch(url + '/messages', { method: 'POST', headers, body });
  const reads = [];
  for (const _ of [1, 2]) reads.push((await fetch(url + '/messages?from=1')).headers.get('log-id'));
  const rejected = await fetch(url + '/messages?w=none');
  const events = new EventSource(url + '/health');
  await new Promise((resolve, reject) => {
    events.onmessage = resolve;
    events.onerror = reject;
  });
  events.close();
  return [written.status, reads.every((id) => id !== null), rejected.status, (await rejected.json()).status];
}`;

it('allows cross-origin requests between members via 127.0.0.1 and localhost', {
  skip,
}, async (t) => {
  const context = await (await launch()).newContext();
  t.after(() => context.close());
  context.setDefaultTimeout(DEADLINE_MS);
  const members = await processes.startMembers(t, 2);
  const [a, b] = members.nodes as [Member, Member];
  const page = await context.newPage();
  for (const name of ['127.0.0.1', 'localhost']) {
    const [at, other] = [a, b].map(({ url }) => url.replace('127.0.0.1', name)) as [string, string];
    // Fills the browser cache with same-origin responses from b, which have no CORS headers.
    await page.goto(other);
    await page.evaluate("fetch('/messages?from=1')");
    await page.goto(at);
    for (const url of new Set([b.url, other])) {
      const seen = await page.evaluate(`(${USE})('${url}')`);
      assert.deepEqual(seen, [201, true, 400, 400], `${url} from ${at}`);
    }
  }
});
