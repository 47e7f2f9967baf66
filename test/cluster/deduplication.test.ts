/** The deduplication exercise from the docs, on real nodes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  append,
  messages,
  mustAppend,
  request,
  setFaults,
} from '../../harness/support/http/client.ts';
import { type RunningNode, startCluster } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

async function duplicateCount(node: RunningNode): Promise<number> {
  const { body } = await request(`${node.url}/metrics`);
  return Number(/^replicated_log_duplicate_entries_total (\d+)$/m.exec(body)?.[1]);
}

describe('a secondary with errorAfterApplyRate=1', () => {
  it('receives each message again, and logs and counts the duplicate that it drops', async (t) => {
    const { master, secondaries } = await startCluster(t, {
      secondary: { FAULT_INJECTION: 'true', LOG_LEVEL: 'info' },
    });
    const [healthy, faulty] = secondaries as [RunningNode, RunningNode];
    // On an open stream the first fault ends the response; the later ones are HTTP 500.
    await mustAppend(master, { message: 'm1', w: 3 });
    await setFaults(faulty, { errorAfterApplyRate: 1 });
    for (const seq of [2, 3, 4]) {
      await mustAppend(master, { message: `m${seq}`, w: 3 });
      await waitFor(`the duplicate of seq ${seq}`, () =>
        faulty.events('frame-repeated').some((line) => line.seq === seq),
      );
    }
    assert.deepEqual(await messages(faulty), ['m1', 'm2', 'm3', 'm4']);
    assert.ok((await duplicateCount(faulty)) >= 3);
    assert.equal(await duplicateCount(healthy), 0);
  });
});

describe('a key that is reused at w=majority', () => {
  it('gets 422 only once the original message is committed', async (t) => {
    const { master, secondaries } = await startCluster(t, {
      secondary: { FAULT_INJECTION: 'true' },
    });
    const send = (message: string, w: number | string) =>
      append(master, { message, w }, { 'idempotency-key': 'k' });
    for (const node of secondaries) await setFaults(node, { errorRate: 1 });
    assert.equal((await send('first', 1)).status, 201);
    assert.equal((await send('second', 1)).status, 422);
    assert.equal((await send('second', 'majority')).body.type, '/problems/not-replicated');
    for (const node of secondaries) await setFaults(node, { errorRate: 0 });
    await waitFor('the 422', async () => (await send('second', 'majority')).status === 422);
  });
});
