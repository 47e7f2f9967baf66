/** Which requests set `replicated_log_last_backup_timestamp_seconds`. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { describe, it } from 'node:test';
import { appendBatches, backUp, newBackupPath, startBackup } from '../../harness/backup/support.ts';
import { MetricChecks } from '../../harness/monitoring/metric-checks.ts';
import {
  assertStatus,
  type HasUrl,
  mustAppend,
  request,
  untilHealth,
} from '../../harness/support/http/client.ts';
import {
  kill,
  newDiskCluster,
  startCluster,
  startRecovered,
} from '../../harness/support/nodes/local.ts';

const FULL_DISK = {
  NODE_OPTIONS: `--import=${new URL('faulty-disk.mjs', import.meta.url).href}`,
  FAULT: 'ENOSPC',
  FAULT_AT: 1,
};

const metrics = new MetricChecks({ backup: 'replicated_log_last_backup_timestamp_seconds' });

const assertNoBackup = (node: HasUrl) => metrics.expect(node, { backup: null });

describe('the time of the last backup', () => {
  it('is set by a whole response to a request without Backup-State', async (t) => {
    const master = await startRecovered(t, []);
    await appendBatches(master, 'batch', 30);
    const before = Date.now() / 1000;
    assert.equal((await request(`${master.url}/backup`)).status, 200);
    await metrics.expect(master, { backup: [before, Date.now() / 1000] });
  });

  it('is not set by such a response of a secondary, which may lag', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    await mustAppend(master, { message: 'a' });
    await untilHealth(s1, { committed: 1 });
    assert.equal((await request(`${s1.url}/backup`)).status, 200);
    await assertNoBackup(s1);
  });

  it('stays as it is if the command has received everything, but cannot store it', async (t) => {
    const master = await startRecovered(t, []);
    const path = newBackupPath(t);
    await backUp(t, [master], path);
    const backup = await metrics.readBaseline(master, 'backup');
    await mustAppend(master, { message: 'a' });
    assert.notEqual((await startBackup(t, [master], [path], FULL_DISK).ended).code, 0);
    await metrics.expect(master, { backup });
  });

  it('is not set by an interrupted response', async (t) => {
    const master = await startRecovered(t, []);
    // More than the sockets buffer.
    for (let i = 0; i < 64; i += 1) await mustAppend(master, { message: 'x'.repeat(500_000) });
    const abort = new AbortController();
    await fetch(`${master.url}/backup`, { signal: abort.signal });
    abort.abort();
    // The node notices the closed connection during this request.
    await mustAppend(master, { message: 'a' });
    await assertNoBackup(master);
  });

  it('is not set by a rejected request, or a plain HEAD', async (t) => {
    const master = await startRecovered(t, []);
    await assertStatus('409 log-mismatch', request(`${master.url}/backup?logId=other`));
    assert.equal((await request(`${master.url}/backup`, { method: 'HEAD' })).status, 200);
    await assertNoBackup(master);
  });

  it('is not set by the recovery of a master', async (t) => {
    const cluster = newDiskCluster(t);
    const s1 = await cluster.start('s1');
    const master = await cluster.startRecovered();
    await mustAppend(master, { message: 'a', w: 2 });
    await kill(master);
    rmSync(cluster.directory('master'), { recursive: true });
    await cluster.startRecovered();
    await assertNoBackup(s1);
  });
});
