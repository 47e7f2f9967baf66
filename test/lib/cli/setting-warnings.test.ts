/** The warnings of `health` about settings that differ. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { health } from '../../../harness/support/http/client.ts';
import { startMaster, startSecondary } from '../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { listSettingWarnings } from '../../../src/lib/cli/setting-warnings.ts';

it('names a secondary that requires another CLUSTER_TOKEN than the master has', async (t) => {
  const secondary = await startSecondary(t, { CLUSTER_TOKEN: 'a-token-for-the-nodes' });
  const master = await startMaster(t, [secondary.port]);
  await waitFor('a rejection', async () => (await health(master)).secondaries[0].lastError);
  assert.deepEqual(listSettingWarnings(await health(master)), [
    's1 rejects the master master, which lacks its CLUSTER_TOKEN; give all nodes the same value',
  ]);
});
