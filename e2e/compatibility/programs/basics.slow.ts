/**
 * Typical user programs that rely on documented behaviour of the releases, run with the current
 * nodes and client.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { append, messages } from '../../../harness/support/http/client.ts';
import { startCluster, startRecovered } from '../../../harness/support/nodes/local.ts';
import { type Member, processes } from '../../../harness/support/nodes/processes.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../../src/client.ts';

/**
 * The releases document that a 4xx, 503 or 507 response means "not appended", unless the problem
 * has `appended: true`. So this program retries after a 503, and checks the log after any other
 * failure.
 * @param onResponse called after each response or network error
 */
async function appendOnce(node: Member, message: string, onResponse: () => void): Promise<void> {
  for (;;) {
    const response = await append(node, { message, w: 'all' }).catch(() => null);
    onResponse();
    if (response !== null && (response.status < 300 || response.body.appended === true)) return;
    if (response?.status === 503) continue;
    const log = await waitFor('the log', () => messages(node).catch(() => null));
    if (log.includes(message)) return;
  }
}

it('retrying an append after a 503 creates no duplicate, even if the master dies', async (t) => {
  const members = await processes.startMembers(t);
  const master = await members.waitUntilHealthy();
  const [first, last] = members.others(master) as [Member, Member];
  await last.kill();
  let responses = 0;
  const program = appendOnce(first, 'once', () => {
    responses += 1;
  });
  await waitFor('the message to be replicated', async () => (await messages(first)).length === 1);
  await master.kill();
  await waitFor('a response', () => responses > 0);
  await Promise.all([master.start(), last.start()]);
  await program;
  assert.deepEqual(await messages(await members.waitUntilHealthy()), ['once']);
});

it('every SSE event is an entry, for clients that split the stream at empty lines', async (t) => {
  const { master } = await startCluster(t, { count: 1 });
  await append(master, { messages: ['a', 'b'], w: 2 });
  for (const query of ['limit=2', 'from=1&limit=2', 'from=1&limit=2&readConcern=majority']) {
    const headers = { accept: 'text/event-stream' };
    const text = await (await fetch(`${master.url}/messages?${query}`, { headers })).text();
    const events = text.trimEnd().split('\n\n');
    const shown = events.map(
      (event) => JSON.parse(event.replace(/^(?:id: .*\n)*data: /, '')).message,
    );
    assert.deepEqual(shown, ['a', 'b'], query);
  }
});

it('get() recovers after the cluster has started a new log', async (t) => {
  const [before, after] = [await startRecovered(t, []), await startRecovered(t, [])];
  const client = new ReplicatedLogClient({ nodes: [before.url, after.url], backoffBaseMs: 10 });
  await client.append('old');
  await before.stop();
  await append(after, { message: 'new' });
  const entry = await waitFor('a response', () => client.get(1).catch(() => null));
  assert.equal(entry.message, 'new');
});
