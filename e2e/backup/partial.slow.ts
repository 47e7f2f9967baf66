/** A backup that may lack messages, or has the consumers of another node than the master, fails. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import {
  appendBatches,
  backUp,
  newBackupPath,
  restore,
  startBackup,
} from '../../harness/backup/support.ts';
import { MetricChecks } from '../../harness/monitoring/metric-checks.ts';
import {
  type HasUrl,
  messages,
  mustAppend,
  request,
  setFaults,
  untilHealth,
} from '../../harness/support/http/client.ts';
import { ConsumerAt } from '../../harness/support/http/consumers.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import type { BackupReport } from '../../src/lib/backup/backup.ts';
import { verifyDirectory } from '../../src/lib/server/storage/verify/verify.ts';

const UNCONFIRMED = /is partial: no master has confirmed that .* is up to date/;

const metrics = new MetricChecks({ backup: 'replicated_log_last_backup_timestamp_seconds' });

/** Runs a backup that must exit with 69 for this cause, and must not count for the node's metric. */
async function backUpPartly(
  t: TestContext,
  node: HasUrl,
  cause: RegExp,
  ...args: string[]
): Promise<BackupReport> {
  const run = startBackup(t, [node], [...args, '--json', '--timeout', '1']);
  const { code, errors, output } = await run.ended;
  assert.match(errors, cause);
  assert.equal(code, 69);
  await metrics.expect(node, { backup: null });
  return JSON.parse(output);
}

describe('a partial backup', { concurrency: 2 }, () => {
  it('copies only committed messages and fails, if no majority confirms the end', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    await mustAppend(master, { message: 'committed' });
    await untilHealth(s1, { committed: 1 });
    await setFaults(s1, { delayMs: 600_000 });
    await mustAppend(master, { message: 'not committed', w: 1 });
    for (const node of [master, s1]) {
      const { length, confirmed } = await backUpPartly(t, node, UNCONFIRMED, newBackupPath(t));
      assert.deepEqual({ length, confirmed }, { length: 1, confirmed: false });
    }
  });

  it('fails if it copies consumers from another node than the master', async (t) => {
    const members = await processes.startMembers(t);
    const master = await members.waitUntilHealthy();
    const [first, second] = members.others(master) as [Member, Member];
    await backUp(t, [first], newBackupPath(t));
    await new ConsumerAt(master).create();
    await mustAppend(master, { message: 'a', w: 3 });
    const path = newBackupPath(t);
    await backUpPartly(t, second, /is partial: .* is not the master/, path);
    assert.equal((await backUp(t, [second, master], path)).source, master.url);
    assert((await verifyDirectory(path)).ok);
  });

  it('is completed by a master that responds only later', async (t) => {
    const members = await processes.startMembers(t);
    const master = await members.waitUntilHealthy();
    const [other] = members.others(master) as [Member];
    await new ConsumerAt(master).create();
    await appendBatches(master, 'a', 12);
    let isUp = false;
    const late = await startProxy(t, (path) => master.url + (isUp ? path : '/gone'));
    const early = await startProxy(t, (path) => {
      isUp ||= path.startsWith('/backup');
      return other.url + path;
    });
    const { source, added } = await backUp(t, [early, late], newBackupPath(t));
    assert.deepEqual({ source, added }, { source: late.url, added: 120 });
  });

  it('in a new directory is restored only after backup-unfinished is deleted', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    await new ConsumerAt(master).create();
    await mustAppend(master, { message: 'a' });
    await untilHealth(s1, { committed: 1 });
    const path = newBackupPath(t);
    await backUpPartly(t, s1, /but is unfinished/, path);
    assert.equal((await verifyDirectory(path)).ok, false);
    await assert.rejects(restore(t, path, ['master']), /has not finished/);

    rmSync(join(path, 'backup-unfinished'));
    const restored = (await restore(t, path, ['master'])).master;
    assert.deepEqual(await messages(restored), ['a']);
    assert.equal((await new ConsumerAt(restored).get()).status, 200);
  });

  it('adds its messages to a whole backup, and changes nothing else', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    await new ConsumerAt(master, 'old').create();
    await mustAppend(master, { message: 'a' });
    const path = newBackupPath(t);
    await backUp(t, [master], path);
    await new ConsumerAt(master, 'new').create();
    await mustAppend(master, { message: 'b' });
    await request(`${master.url}/messages?before=2`, { method: 'DELETE' });
    await untilHealth(s1, { start: 2, committed: 2 });
    await backUpPartly(t, s1, UNCONFIRMED, path, '--trim');
    const { ok, start, length, consumers } = await verifyDirectory(path);
    assert.deepEqual([ok, start, length, consumers], [true, 1, 2, ['old']]);
  });
});
