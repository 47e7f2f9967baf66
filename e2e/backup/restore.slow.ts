/** A backup restores the log and its consumers, whichever cluster it came from. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  appendBatches,
  assertRejected,
  backUp,
  newBackupPath,
  readEntries,
  removeMark,
  restore,
  startCopy,
  startInterruptingProxy,
} from '../../harness/backup/support.ts';
import { runCommand } from '../../harness/support/command.ts';
import {
  append,
  assertStatus,
  messages,
  mustAppend,
  request,
} from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf, seqsOf } from '../../harness/support/http/consumers.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';

const FIXED = ['master', 's1', 's2'];
const ELECTED = ['a', 'b', 'c'];

// A restored cluster of members waits for an election timeout.
describe('a backup', { concurrency: 3 }, () => {
  it('taken under load, during a failover, restores a fixed and an elected cluster', async (t) => {
    const members = await processes.startMembers(t);
    const old = await members.master();
    await appendBatches(old, 'before', 20);
    const consumer = await new ConsumerAt(old).create();
    const [acked] = await consumer.take({ max: 1 });
    const [inFlight] = await consumer.take({ max: 1, ack: [acked?.id] });

    const client = new ReplicatedLogClient({ nodes: members.urls });
    const appended: number[] = [];
    let isLoading = true;
    const load = Array.from({ length: 4 }, async (_, writer) => {
      while (isLoading) {
        const { seq } = await client.append(`load ${appended.length}`, { tags: [`w:${writer}`] });
        appended.push(seq);
      }
    });
    await waitFor('the load to begin', () => appended.length > 10);
    const ackedBefore = Math.max(...appended);
    const proxy = await startInterruptingProxy(t, old, 2, () => old.kill());
    const path = newBackupPath(t);
    const result = await backUp(t, [proxy, ...members.others(old)], path);
    isLoading = false;
    await Promise.all(load);
    assert.deepEqual([old.isRunning, result.confirmed, result.added], [false, true, result.length]);
    assert(result.length >= ackedBefore);
    await runCommand(t, [], ['verify', path]).succeeded();
    const expected = (await readEntries(await members.master())).slice(0, result.length);
    await members.stop();

    for (const ids of [FIXED, ELECTED]) {
      const { cluster, master } = await restore(t, path, ids);
      for (const node of cluster.nodes) assert.deepEqual(await readEntries(node), expected);
      await appendBatches(master, 'before', 1);
      await assertStatus(
        '412 conflict',
        append(master, { message: 'x', unless: { tags: ['w:0'] } }),
      );
      const { seq } = (await append(master, { message: 'next' })).body;
      assert.equal(seq, result.length + 1, 'the repeated keys have appended nothing');
      const restored = new ConsumerAt(master);
      await restored.create({ ackTimeoutMs: 1000 });
      const again = await waitFor('the unfinished message', async () =>
        (await restored.take({ max: 2 })).find((delivery) => delivery.seq <= 2),
      );
      assert.deepEqual([again.seq, again.idempotencyKey], [2, inFlight?.idempotencyKey]);
      await cluster.stop();
    }
  });

  it('of nodes without disks keeps a trimmed start, positions and a paused consumer', async (t) => {
    const { master: source } = await startCluster(t);
    await mustAppend(source, { messages: ['a', 'b', 'c', 'd'] });
    await assertStatus('200 ok', request(`${source.url}/messages?before=3`, { method: 'DELETE' }));
    const consumer = await new ConsumerAt(source).create();
    await consumer.take({ max: 0, ack: idsOf(await consumer.take({ max: 1 })) });
    await consumer.pause();
    const path = newBackupPath(t);
    const { start, length, consumers } = await backUp(t, [source], path);
    assert.deepEqual({ start, length, consumers }, { start: 3, length: 4, consumers: 1 });

    const { master } = await restore(t, path, ELECTED);
    assert.deepEqual(await readEntries(master), await readEntries(source));
    const restored = new ConsumerAt(master);
    await restored.until({ paused: true });
    await restored.resume();
    assert.deepEqual(seqsOf(await restored.take({ max: 10 })), [4]);

    // A position names the log id, which a restore changes.
    const copy = await startCopy(t, removeMark(path));
    const [before, after] = await Promise.all(
      [source, copy].map(({ url }) => request(`${url}/messages`)),
    );
    assert.equal(after?.headers.get('log-position'), before?.headers.get('log-position'));
  });

  it('of an empty log keeps its consumers, and can be continued', async (t) => {
    const { master: source } = await startCluster(t, { count: 0 });
    await new ConsumerAt(source).create();
    const path = newBackupPath(t);
    assert.equal((await backUp(t, [source], path)).length, 0);
    const { master } = await restore(t, path, ELECTED);
    await assertStatus('200 ok', new ConsumerAt(master).get());
    await mustAppend(source, { message: 'a' });
    assert.equal((await backUp(t, [source], path)).added, 1);
    assert.deepEqual(await messages((await restore(t, path, ['master'])).master), ['a']);
  });

  it('is not continued from a cluster that an older backup has restored', async (t) => {
    const { master: source } = await startCluster(t, { count: 0 });
    const older = newBackupPath(t);
    const newer = newBackupPath(t);
    await mustAppend(source, { message: 'a' });
    await backUp(t, [source], older);
    await mustAppend(source, { message: 'only in the newer backup' });
    await backUp(t, [source], newer);
    const master = await startCopy(t, removeMark(older));
    const lacks = /has a message at seq 2 that the cluster lacks/;
    await assertRejected(t, [master], newer, 1, lacks);
    await mustAppend(master, { messages: ['b', 'c'] });
    await assertRejected(t, [master], newer, 1, lacks);
    assert.equal((await backUp(t, [master], older)).added, 2);
  });
});
