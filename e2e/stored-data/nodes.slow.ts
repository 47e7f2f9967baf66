/** Current nodes and commands open the directories in the fixtures, and serve everything unchanged. */
import assert from 'node:assert/strict';
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { health, mustAppend, post, waitForLength } from '../../harness/support/http/client.ts';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { checkBackup, checkRestore, checkRestored } from './backups.ts';
import { checkFixedCluster, type StoredCluster } from './fixed-cluster.ts';
import { FIXTURES, openFixture } from './fixtures.ts';
import { assertServes } from './log.ts';
import { checkDeliveredKey, checkMembers } from './members.ts';
import { checkRareFiles } from './rare-files.ts';

describe('the current code', { concurrency: 3 }, () => {
  // These share their ports.
  describe('with an elected master', { concurrency: 1 }, () => {
    for (const commit of FIXTURES.elected) {
      it(`serves the log, the member list and the streams of ${commit}`, (t) =>
        checkMembers(t, openFixture(t, 'elected', commit)));
    }

    it('keeps the idempotency key of a message that 0.3.0 has delivered', (t) =>
      checkDeliveredKey(t, openFixture(t, 'keys', FIXTURES.keys[0])));
  });

  for (const commit of FIXTURES.fixed) {
    it(`serves the log and the consumers of a fixed master of ${commit}`, (t) =>
      checkFixedCluster(t, openFixture(t, 'fixed', commit)));

    it(`restores the directory of a node of ${commit}`, (t) =>
      checkRestore(t, openFixture(t, 'fixed', commit), 'master'));
  }

  for (const commit of FIXTURES.rare) {
    it(`uses the lookup table, the scrub's position and the consumer patch of ${commit}`, (t) =>
      checkRareFiles(t, openFixture(t, 'rare', commit)));
  }

  for (const commit of FIXTURES.backup) {
    it(`verifies, serves and continues a backup of ${commit}`, (t) =>
      checkBackup(t, openFixture(t, 'backup', commit)));

    it(`restores a backup of ${commit}`, (t) =>
      checkRestore(t, openFixture(t, 'backup', commit), 'backup'));
  }

  for (const commit of FIXTURES.restore) {
    it(`serves the directories that the command of ${commit} has restored`, (t) =>
      checkRestored(t, openFixture(t, 'restore', commit)));
  }

  it('elects a master for a log without complete records after a forced recovery', async (t) => {
    const { root, expected } = openFixture<StoredCluster>(t, 'fixed', 'ffd9321');
    const CLUSTER_TOKEN = 'c'.repeat(32);
    const [members] = await processes.startElected(t, { CLUSTER_TOKEN });
    await Promise.all(members.nodes.map((member) => member.kill()));
    for (const member of members.nodes) member.wipe();
    const [first, second] = members.nodes as [Member, Member];
    renameSync(join(root, 'master'), first.directory);
    renameSync(join(root, 's1'), second.directory);
    await Promise.all(members.nodes.map((member) => member.start()));
    await waitFor('/health to report the reason', async () =>
      (await health(first)).reason?.includes('may lack acknowledged messages'),
    );
    const headers = { authorization: `Bearer ${CLUSTER_TOKEN}` };
    assert.equal((await post(`${first.url}/recovery`, { acceptLoss: true }, headers)).status, 200);
    await mustAppend(await members.waitUntilHealthy(), { message: 'new', w: 2 });
    await waitForLength(members.nodes, expected.length + 1);
    for (const member of members.nodes) await assertServes(member, expected.log);
  });
});
