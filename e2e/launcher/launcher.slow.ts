import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, it } from 'node:test';
import { newDirectory } from '../../harness/support/directory.ts';
import { messages, mustAppend } from '../../harness/support/http/client.ts';
import { PROCESSES } from '../../harness/support/nodes/node-process.ts';
import { ELECTION } from '../../harness/support/nodes/timeouts.ts';
import { Launcher } from '../../src/lib/launcher/launcher.ts';

describe('the launcher', () => {
  it('restarts a node with its port and its log, and removes temporary disks', async (t) => {
    const cluster = new Launcher({ runtime: PROCESSES, disks: true });
    t.after(() => cluster.close());
    await cluster.launch(1);
    const master = await cluster.waitUntilHealthy();
    await mustAppend(master, { message: 'kept' });
    await master.restart();
    assert.equal(await cluster.master(), master);
    assert.deepEqual(await messages(master), ['kept']);
    assert.deepEqual(
      master.incarnations.map(({ port }) => port),
      [master.port, master.port],
    );
    await cluster.close();
    assert.equal(master.isRunning, false);
    assert.equal(existsSync(dirname(master.directory)), false);
  });

  it('stops an elected master without waiting for its election timeout, and keeps given disks', async (t) => {
    const environment = { ...ELECTION, ELECTION_TIMEOUT_MS: 3_600_000 };
    const disks = newDirectory(t);
    const cluster = new Launcher({ runtime: PROCESSES, elections: true, disks, environment });
    t.after(() => cluster.close());
    await cluster.launch(2);
    const master = await cluster.waitUntilHealthy();
    for (const other of cluster.others(master)) await other.kill();
    await cluster.close();
    assert.deepEqual(cluster.awake, []);
    assert.equal(existsSync(master.directory), true);
  });

  it('throws for an unknown node, and for the directory of a node without a disk', () => {
    const cluster = new Launcher({ runtime: PROCESSES });
    assert.throws(() => cluster.node('x'), /has no node x/);
    assert.throws(() => cluster.directory('x'), /has no disks/);
  });
});
