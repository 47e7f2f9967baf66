import assert from 'node:assert/strict';
import { it } from 'node:test';
import { append } from '../../../harness/support/http/client.ts';
import { startRecovered } from '../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../../src/client.ts';

it('get() recovers after the cluster has started a new log', async (t) => {
  const [before, after] = [await startRecovered(t, []), await startRecovered(t, [])];
  const client = new ReplicatedLogClient({ nodes: [before.url, after.url], backoffBaseMs: 10 });
  await client.append('old');
  await before.stop();
  await append(after, { message: 'new' });
  const entry = await waitFor('a response', () => client.get(1).catch(() => null));
  assert.equal(entry.message, 'new');
});
