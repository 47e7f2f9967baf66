/** `backup --trim` keeps what the cluster's retention would keep. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { backUp, newBackupPath, startBackup } from '../../harness/backup/support.ts';
import { daysLater } from '../../harness/streams/gateway.ts';
import {
  assertStatus,
  type HasUrl,
  mustAppend,
  request,
  untilHealth,
} from '../../harness/support/http/client.ts';
import { ConsumerAt } from '../../harness/support/http/consumers.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** Backs up ten jobs, each of which counts as 10 bytes, and then trims them all. Returns the backup. */
async function backUpAndTrim(t: TestContext, master: HasUrl): Promise<string> {
  const path = newBackupPath(t);
  const consumer = await new ConsumerAt(master).create({ holdRetention: true });
  await mustAppend(master, { messages: Array.from({ length: 10 }, () => 'job') });
  assert.equal((await backUp(t, [master], path, '--trim')).start, 1, 'a consumer holds the jobs');
  await consumer.delete();
  await assertStatus('200 ok', request(`${master.url}/messages?before=11`, { method: 'DELETE' }));
  return path;
}

describe('backup --trim after a trim of all messages', { concurrency: 2 }, () => {
  for (const [settings, start] of [
    [{ RETAIN_MS: '45d' }, 1],
    [{ RETAIN_MESSAGES: 4, RETAIN_MS: 0 }, 7],
    [{ RETAIN_BYTES: '30B', RETAIN_MS: 0 }, 8],
    [{ RETAIN_MS: '45d', RETAIN_MESSAGES: 4 }, 7],
  ] as const) {
    it(`starts at seq ${start} with ${Object.keys(settings).join(' and ')}`, async (t) => {
      const { master } = await startCluster(t, { count: 0, master: settings });
      const path = await backUpAndTrim(t, master);
      assert.equal((await backUp(t, [master], path, '--trim')).start, start);
    });
  }

  it('deletes the messages when they are older than RETAIN_MS', async (t) => {
    const { master } = await startCluster(t, { count: 0, master: { RETAIN_MS: '1s' } });
    const path = await backUpAndTrim(t, master);
    await waitFor('the trim', async () => (await backUp(t, [master], path, '--trim')).start === 11);
  });

  it('keeps the messages if the clock of its machine is ahead', async (t) => {
    const { master } = await startCluster(t, { count: 0, master: { RETAIN_MS: '45d' } });
    const path = await backUpAndTrim(t, master);
    const run = startBackup(t, [master], [path, '--trim'], daysLater(46));
    assert.match(await run.succeeded(), /has seq 1 to 10 .* past the cluster's retention/);
  });

  it('keeps the messages if it does not reach the master, whose retention is unknown', async (t) => {
    const members = await processes.startMembers(t);
    const master = await members.waitUntilHealthy();
    const [other] = members.others(master) as [Member];
    const path = await backUpAndTrim(t, master);
    await untilHealth(other, { start: 11 });
    assert.equal((await backUp(t, [other], path, '--trim')).start, 1);
  });
});
