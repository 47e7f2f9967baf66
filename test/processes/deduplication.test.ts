/** The deduplication exercise from the docs, on real nodes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { messages, mustAppend, request, setFaults } from '../support/client.ts';
import { type RunningNode, startCluster } from '../support/local.ts';
import { waitFor } from '../support/wait.ts';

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
