/** `replicated-log backup`: what it copies, from which node, and what it rejects. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import {
  appendBatches,
  assertRejected,
  backUp,
  describeFiles,
  newBackupPath,
  readEntries,
  restore,
  startBackup,
  startInterruptingProxy,
} from '../../harness/backup/support.ts';
import { runCommand } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { SMALL_SEGMENTS, sealedSegments } from '../../harness/support/disk/segment-files.ts';
import {
  append,
  assertStatus,
  type HasUrl,
  messages,
  mustAppend,
  request,
} from '../../harness/support/http/client.ts';
import { ConsumerAt } from '../../harness/support/http/consumers.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

function trim({ url }: HasUrl, before: number) {
  return assertStatus('200 ok', request(`${url}/messages?before=${before}`, { method: 'DELETE' }));
}

describe('replicated-log backup', { concurrency: 2 }, () => {
  it('adds only what is new, and leaves sealed segments as they are', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await appendBatches(master, 'a', 10);
    const path = newBackupPath(t);
    const run = () => startBackup(t, [master], [path]).succeeded();
    assert.equal(await run(), `${path} has seq 1 to 100 and 0 consumers; added 100 messages\n`);
    const describeFirst = () => describeFiles(path)?.find((line) => line.startsWith('log-000001'));
    const first = describeFirst();
    await mustAppend(master, { message: 'b' });
    await new ConsumerAt(master).create();
    assert.equal(await run(), `${path} has seq 1 to 101 and 1 consumer; added 1 message\n`);
    await new ConsumerAt(master).delete();
    assert.equal(await run(), `${path} has seq 1 to 101 and 0 consumers; added 0 messages\n`);
    assert.equal(describeFirst(), first);
    assert.equal(sealedSegments(path).length, 1);
  });

  it('keeps messages that the cluster has trimmed, unless --trim is given', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const path = newBackupPath(t);
    await mustAppend(master, { messages: ['secret', 'secret too'] });
    await backUp(t, [master], path);
    await mustAppend(master, { message: 'c' });
    await trim(master, 3);
    const output = await startBackup(t, [master], [path]).succeeded();
    assert.match(
      output,
      /seq 1 to 3 .* before seq 3, which the cluster has trimmed \(see --trim\)/,
    );
    assert.equal((await backUp(t, [master], path, '--trim')).start, 3);
    assert.deepEqual(await messages((await restore(t, path, ['master'])).master), ['c']);
    await trim(master, 4);
    assert.equal((await backUp(t, [master], path, '--trim')).start, 4);
    const texts = fs.readdirSync(path).map((name) => fs.readFileSync(join(path, name), 'latin1'));
    assert.doesNotMatch(texts.join(), /secret/);
    await runCommand(t, [], ['verify', path]).succeeded();
  });

  it('restores a key that was used again after a trim, and appends it no third time', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const path = newBackupPath(t);
    const key = { 'idempotency-key': 'daily' };
    for (const [at, message] of ['a', 'b', 'c'].entries()) {
      await trim(master, at + 1);
      await mustAppend(master, { message }, key);
      await backUp(t, [master], path);
    }
    await appendBatches(master, 'filler', 10);
    await backUp(t, [master], path);
    await runCommand(t, [], ['verify', path]).succeeded();
    const restored = (await restore(t, path, ['master'])).master;
    assert.deepEqual((await messages(restored)).slice(0, 3), ['a', 'b', 'c']);
    await assertStatus('422 idempotency-key-reused', append(restored, { message: 'd' }, key));
    assert.equal((await backUp(t, [restored], newBackupPath(t))).length, 103);
    await trim(restored, 3);
    assert.equal((await append(restored, { message: 'c' }, key)).body.seq, 3);
  });

  it('changes nothing if a trim has overtaken the directory, or it has another log', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const path = newBackupPath(t);
    await mustAppend(master, { message: 'a' });
    await backUp(t, [master], path);
    await mustAppend(master, { messages: ['b', 'c'] });
    await trim(master, 3);
    await assertRejected(t, [master], path, 1, /a trim has overtaken .* seq 1, .* before seq 3/);
    const other = await startCluster(t, { count: 1 });
    await assertRejected(t, [other.master], path, 1, /is a backup of another log/);
    await assertRejected(t, [other.s1], path, 1, /is a backup of another log/);
  });

  it('blames retention for a gap only if the master has it', async (t) => {
    const { master } = await startCluster(t, { count: 0, master: { RETAIN_MS: '45d' } });
    const path = newBackupPath(t);
    await mustAppend(master, { message: 'a' });
    await backUp(t, [master], path);
    await mustAppend(master, { messages: ['b', 'c'] });
    await trim(master, 3);
    await assertRejected(t, [master], path, 1, /retention has overtaken .* a new one$/m);
  });

  it('starts a first backup again if retention overtakes it', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await appendBatches(master, 'a', 20);
    const proxy = await startInterruptingProxy(t, master, 2, () => trim(master, 191));
    const path = newBackupPath(t);
    const { start, length, added } = await backUp(t, [proxy], path);
    assert.deepEqual({ start, length, added }, { start: 191, length: 200, added: 10 });
    await runCommand(t, [], ['verify', path]).succeeded();
    const restored = await restore(t, path, ['master']);
    assert.deepEqual(await readEntries(restored.master), await readEntries(master));
  });

  it('starts a first backup again if it was killed before its first message', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await mustAppend(master, { messages: ['a', 'b'] });
    const proxy = await startInterruptingProxy(t, master, 1, () => new Promise(() => {}));
    const path = newBackupPath(t);
    const run = startBackup(t, [proxy], [path]);
    await waitFor('the first segment', () => fs.existsSync(join(path, 'log-000001-from-1.ndjson')));
    run.child.kill('SIGKILL');
    await run.ended;
    await trim(master, 2);
    const { start, length } = await backUp(t, [master], path);
    assert.deepEqual({ start, length }, { start: 2, length: 2 });
  });

  it('leaves a copy that was made with hard links as it is', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const path = newBackupPath(t);
    const copy = newDirectory(t);
    await mustAppend(master, { message: 'a' });
    await new ConsumerAt(master).create();
    await backUp(t, [master], path);
    for (const name of fs.readdirSync(path)) fs.linkSync(join(path, name), join(copy, name));
    const before = describeFiles(copy);
    await appendBatches(master, 'b', 10);
    await backUp(t, [master], path);
    assert.deepEqual(describeFiles(copy), before);
  });

  it('retries a response that stalls', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await appendBatches(master, 'a', 12);
    const proxy = await startInterruptingProxy(t, master, 2, () => new Promise(() => {}));
    assert.equal((await backUp(t, [proxy], newBackupPath(t))).added, 120);
  });

  it('exits with 69, and writes no empty backup, if a restarted node knows no commit index', async (t) => {
    const cluster = await processes.newDiskCluster(t).launch(2);
    await mustAppend(await cluster.waitUntilHealthy(), { message: 'a' });
    await cluster.stop();
    const path = newBackupPath(t);
    for (const node of cluster.nodes) {
      // A master of two nodes recovers alone.
      await node.start();
      const { code, errors } = await startBackup(t, [node], [path, '--timeout', '1']).ended;
      assert.deepEqual([code, fs.existsSync(path)], [69, false], errors);
      assert.match(errors, /stop a node and copy its DATA_DIR/);
      await node.stop();
    }
  });

  it('needs a client token, of which READ_TOKEN is enough', async (t) => {
    const READ_TOKEN = 'read-token-0123456789';
    const tokens = { API_TOKEN: 'api-token-0123456789', READ_TOKEN };
    const { master } = await startCluster(t, { count: 0, master: tokens });
    const path = newBackupPath(t);
    await assertRejected(t, [master], path, 1, /401 unauthorized/);
    await startBackup(t, [master], [path], { READ_TOKEN }).succeeded();
  });

  it('rejects a directory that has other files, is damaged or is in use', async (t) => {
    const cluster = await processes.newDiskCluster(t).launch(1);
    const master = await cluster.waitUntilHealthy();
    await appendBatches(master, 'a', 12);
    await assertRejected(t, [master], master.directory, 75, /in use by another process/);
    const other = newDirectory(t);
    fs.writeFileSync(join(other, '.gitkeep'), '');
    fs.writeFileSync(join(other, 'notes.txt'), '');
    await assertRejected(t, [master], other, 1, /contains notes.txt and no backup/);
    const file = await startBackup(t, [master], [join(other, 'notes.txt')]).ended;
    assert.deepEqual([file.code, /ENOTDIR/.test(file.errors)], [73, true]);
    fs.renameSync(join(other, 'notes.txt'), join(other, 'members'));
    await assertRejected(t, [master], other, 1, /the DATA_DIR of a member/);

    fs.rmSync(join(other, 'members'));
    await startBackup(t, [master], [other], SMALL_SEGMENTS).succeeded();
    fs.rmSync(sealedSegments(other)[0]?.path as string);
    const { code, errors } = await startBackup(t, [master], [other]).ended;
    assert.deepEqual([code, /log-000001.* is missing or damaged/.test(errors)], [65, true], errors);
    fs.writeFileSync(join(other, 'consumers.json'), 'damaged');
    const damaged = await startBackup(t, [master], [other]).ended;
    assert.match(damaged.errors, /consumers.json: damaged.* back up into a new one\n$/);
  });

  it('exits with 64 without one directory, and with 69 if no node responds', async (t) => {
    const nowhere = [{ url: `http://127.0.0.1:${await freePort()}` }];
    for (const args of [[], ['a', 'b'], ['http://127.0.0.1:8080']])
      assert.equal((await startBackup(t, nowhere, args).ended).code, 64);
    const path = newBackupPath(t);
    const { code } = await startBackup(t, nowhere, [path, '--timeout', '100ms']).ended;
    assert.deepEqual([code, fs.existsSync(path)], [69, false]);
  });

  it('reports that the nodes have no GET /backup', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const withoutRoute = await startProxy(
      t,
      (path) => master.url + path.replace('/backup', '/gone'),
    );
    await assertRejected(t, [withoutRoute], newBackupPath(t), 1, /the nodes have no GET \/backup/);
  });

  it('leaves an interrupted first backup marked as unfinished, until a later run', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await appendBatches(master, 'a', 12);
    const proxy = await startInterruptingProxy(t, master, 2, () => new Promise(() => {}));
    const path = newBackupPath(t);
    const run = startBackup(t, [proxy], [path]);
    const first = join(path, 'log-000001-from-1.ndjson');
    await waitFor(
      'the first frame',
      () => fs.existsSync(first) && fs.statSync(first).size > 10_000,
    );
    run.child.kill('SIGINT');
    assert.equal((await run.ended).signal, 'SIGINT');
    assert.deepEqual(
      fs.readdirSync(path).filter((name) => /^(lock|owner)/.test(name)),
      [],
    );
    const unfinished = /backup-unfinished: the first backup into this directory has not finished/;
    const verified = await runCommand(t, [], ['verify', path]).ended;
    assert.deepEqual([verified.code, unfinished.test(verified.errors)], [65, true]);
    await assert.rejects(restore(t, path, ['master']), unfinished);
    const { added, length } = await backUp(t, [master], path);
    assert(added < length && length === 120);
    await runCommand(t, [], ['verify', path]).succeeded();
  });
});
