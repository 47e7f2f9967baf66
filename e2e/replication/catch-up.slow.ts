import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { append, messages } from '../../harness/support/http/client.ts';
import { startCluster, waitForSameLog } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';

describe('a secondary catches up', () => {
  it('without duplicates when its acks are lost or it fails at random', async (t) => {
    const { master, secondaries } = await startCluster(t, {
      secondary: { FAULT_ERROR_RATE: 0.3, FAULT_ERROR_AFTER_APPLY_RATE: 0.3, FAULT_SEED: 7 },
    });
    const texts = range(1, 60).map((number) => `m${number}`);
    for (const message of texts) {
      assert.equal((await append(master, { message })).status, 201);
    }
    await waitForSameLog(master, ...secondaries);
    assert.deepEqual(await messages(master), texts);
  });

  it('when its delay exceeds the replication timeout', async (t) => {
    const { master, secondaries } = await startCluster(t, {
      master: { REPLICATION_TIMEOUT_MS: 100 },
      secondary: { FAULT_DELAY_MS: 500 },
    });
    assert.equal((await append(master, { message: 'm' })).status, 201);
    await waitForSameLog(master, ...secondaries);
  });
});
