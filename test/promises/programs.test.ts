/**
 * Typical user programs that rely on documented behaviour of the releases, run with the current
 * nodes and client.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ReplicatedLogClient } from '../../src/client.ts';
import { append, messages } from '../support/client.ts';
import { startCluster, startRecovered } from '../support/local.ts';
import { type Member, startMembers } from '../support/members.ts';
import { waitFor } from '../support/wait.ts';

/**
 * The releases document that a 4xx, 503 or 507 response means "not appended", unless the problem
 * has `appended: true`. So this program retries after a 503, and checks the log after any other
 * failure.
 * @param onResponse called after each response or network error
 */
async function appendOnce(node: Member, message: string, onAnswer: () => void): Promise<void> {
  for (;;) {
    const answer = await append(node, { message, w: 'all' }).catch(() => null);
    onAnswer();
    if (answer !== null && (answer.status < 300 || answer.body.appended === true)) return;
    if (answer?.status === 503) continue;
    const log = await waitFor('the log', () => messages(node).catch(() => null));
    if (log.includes(message)) return;
  }
}

it('retrying an append after a 503 creates no duplicate, even if the master dies', async (t) => {
  const members = await startMembers(t);
  const master = await members.whole();
  const [first, last] = members.others(master) as [Member, Member];
  await last.kill();
  let answers = 0;
  const program = appendOnce(first, 'once', () => {
    answers += 1;
  });
  await waitFor('the message to be replicated', async () => (await messages(first)).length === 1);
  await master.kill();
  await waitFor('a response', () => answers > 0);
  await Promise.all([master.start(), last.start()]);
  await program;
  assert.deepEqual(await messages(await members.whole()), ['once']);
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
