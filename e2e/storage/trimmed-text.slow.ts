/** Trimmed text leaves the disks of real nodes, although nothing is appended afterwards. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { append, health, mustAppend, untilHealth } from '../../harness/support/http/client.ts';
import { kill, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('RETAIN_MS', () => {
  it('deletes expired text from an idle master, secondary and read replica', async (t) => {
    const cluster = processes.newDiskCluster(t);
    const secondary = await cluster.start('s1');
    const master = await cluster.startRecovered({ RETAIN_MS: '1s' });
    await cluster.add('reader', { isReadReplica: true });
    const reader = await cluster.start('reader', { JOIN: master.url });
    await waitFor('the read replica', async () => (await health(reader)).logId !== null);
    await mustAppend(master, { message: 'secret', w: 2 });
    const { logId } = await health(master);
    for (const [id, node] of Object.entries({ master, s1: secondary, reader })) {
      await untilHealth(node, { start: 2 });
      await waitFor(`${id} to delete its segment`, () =>
        /^log-\d+-from-2\.ndjson$/.test(cluster.logFiles(id).join()),
      );
      for (const name of cluster.files(id))
        assert.doesNotMatch(readFileSync(cluster.file(id, name), 'utf8'), /secret/);
    }

    await kill(master, secondary, reader);
    const restartedSecondary = await cluster.start('s1');
    const restarted = await cluster.startRecovered();
    await untilHealth(restarted, { status: 'ok', logId });
    assert.equal((await append(restarted, { message: 'next', w: 2 })).body.seq, 2);
    await kill(restarted, restartedSecondary);
  });
});
