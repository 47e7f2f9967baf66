/** The warnings of `health` about settings that differ. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { health } from '../../../harness/support/http/client.ts';
import { startMaster, startSecondary } from '../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { listSettingWarnings, listTokensWarnings } from '../../../src/lib/cli/setting-warnings.ts';

it('names a secondary that requires another CLUSTER_TOKEN than the master has', async (t) => {
  const secondary = await startSecondary(t, { CLUSTER_TOKEN: 'a-token-for-the-nodes' });
  const master = await startMaster(t, [secondary.port]);
  await waitFor('a rejection', async () => (await health(master)).secondaries[0].lastError);
  assert.deepEqual(listSettingWarnings(await health(master)), [
    's1 rejects the master master, which lacks its CLUSTER_TOKEN; give all nodes the same value',
  ]);
});

it('warns of different or unknown versions of TOKENS_FILE, also if a node has no file', () => {
  const warn = (...versions: (string | null)[]) =>
    listTokensWarnings(
      versions.map((version, at) => ({
        nodeId: `n${at}`,
        ...(version && { tokensFile: { version, refused: false } }),
      })),
      ['n0', 'n1'],
    );
  const differ = 'the nodes use different versions of TOKENS_FILE:';
  assert.deepEqual([warn(null), warn(null, null), warn('1', '1')], [[], [], []]);
  assert.match(warn('1').join(), /^the version of TOKENS_FILE is unknown on n1:/);
  assert.deepEqual(warn('1', '2'), [`${differ} n0 has 1, n1 has 2`]);
  assert.deepEqual(warn('1', null), [`${differ} n0 has 1, n1 has none`]);
});
