/** `replicated-log restore`: what it writes, what it rejects, and what a failure leaves. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import {
  appendBatches,
  backUp,
  describeFiles,
  newBackupPath,
  readEntries,
  restoreInProcess,
  runRestore,
  startCopy,
} from '../../harness/backup/support.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { flipBit, indexPaths } from '../../harness/server/storage/sealed-support.ts';
import { CommandRun, runCommand } from '../../harness/support/command.ts';
import { SMALL_SEGMENTS } from '../../harness/support/disk/segment-files.ts';
import { health, request } from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf } from '../../harness/support/http/consumers.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { prepareRestore, writeRestore } from '../../src/lib/backup/restore.ts';
import { containsLog } from '../../src/lib/server/storage/directory.ts';
import { openStorage } from '../../src/lib/server/storage/storage.ts';
import { verifyDirectory } from '../../src/lib/server/storage/verify/verify.ts';

const FAULTY_DISK = new URL('faulty-disk.mjs', import.meta.url).href;
const ignore = () => {};

/** Starts a node with sealed segments and a consumer. */
async function startSource(t: TestContext, batches = 4, environment = {}) {
  const cluster = processes.newDiskCluster(t, { ...SMALL_SEGMENTS, ...environment });
  const master = await cluster.startRecovered();
  await appendBatches(master, 'batch', batches);
  const consumer = await new ConsumerAt(master).create();
  return { cluster, master, consumer, source: cluster.directory('master') };
}

describe('restore', () => {
  for (const FSYNC of ['always', 'never']) {
    it(`keeps the entries and tags of a trimmed, torn log with FSYNC=${FSYNC}`, async (t) => {
      const { cluster, master, source } = await startSource(t, 13, { FSYNC });
      await request(`${master.url}/messages?before=45`, { method: 'DELETE' });
      const entries = await readEntries(master);
      const { logId: backupLogId } = await health(master);
      await master.stop();
      fs.appendFileSync(cluster.file('master'), '{"seq":131,');
      fs.rmSync(indexPaths(source).at(-1) as string);
      const before = describeFiles(source);
      // The headers shrink or grow, which moves all blocks.
      for (const logId of ['x', 'x'.repeat(100)]) {
        const path = newBackupPath(t);
        fs.mkdirSync(join(path, 'lost+found'), { recursive: true });
        const contents = { start: 45, length: 130, consumers: 1, directories: [path] };
        assert.deepEqual(await runRestore(t, source, path, '--log-id', logId), {
          logId,
          backupLogId,
          ...contents,
        });
        const { damaged, notes } = await verifyDirectory(path);
        assert.deepEqual([damaged, notes, describeFiles(source)], [[], [], before]);
        const restored = await startCopy(t, path);
        assert.deepEqual(await readEntries(restored), entries);
        assert.equal((await request(`${restored.url}/messages?tags=batch-7`)).body.length, 10);
        assert.deepEqual(restored.process.events('index-built'), []);
      }
    });
  }

  it('gives all directories of one run the same new log id, and each run another', async (t) => {
    const { master, source } = await startSource(t, 1);
    const { logId: old } = await health(master);
    await master.stop();
    const paths = [newBackupPath(t), newBackupPath(t), newBackupPath(t)];
    const first = await restoreInProcess(source, paths.slice(0, 2));
    const second = await restoreInProcess(source, paths.slice(2));
    const stored = await Promise.all(
      paths.map(async (path) => (await verifyDirectory(path)).logId),
    );
    assert.deepEqual(stored, [first.logId, first.logId, second.logId]);
    assert.equal(new Set([old, ...stored]).size, 3);
  });

  it('makes a tail of the old log reset with other-log', async (t) => {
    const { master, source } = await startSource(t, 1);
    const { position: after } = await clientOf([master]).read();
    await master.stop();
    const path = newBackupPath(t);
    await restoreInProcess(source, [path]);
    const client = clientOf([await startCopy(t, path)], { signal: t.signal });
    await client.append('next');
    await assert.rejects(
      async () => {
        for await (const { seq } of client.tail({ after }))
          assert.fail(`it continues at seq ${seq}`);
      },
      { name: 'LogResetError', reason: 'other-log' },
    );
  });

  it('expires the delivery ids of later resets and of another restore, and keeps the keys', async (t) => {
    const { master, consumer } = await startSource(t, 1);
    const backup = newBackupPath(t);
    await backUp(t, [master], backup);
    const earlier = await consumer.take({ max: 1 });
    for (let resets = 0; resets < 3; resets += 1) {
      await consumer.reset({ from: 1 });
      earlier.push(...(await consumer.take({ max: 1 })));
    }
    for (const path of [newBackupPath(t), newBackupPath(t)]) {
      await restoreInProcess(backup, [path]);
      const restored = new ConsumerAt(await startCopy(t, path));
      const deliveries = await restored.take({ max: 1 });
      assert.equal(deliveries[0]?.idempotencyKey, earlier[0]?.idempotencyKey);
      await restored.take({ max: 0, ack: idsOf(earlier) });
      assert.equal((await restored.get()).body.inFlight, 1);
      earlier.push(...deliveries);
    }
  });

  it('rejects a mistake with its exit code, and changes nothing', async (t) => {
    const { cluster, master, source } = await startSource(t);
    const backup = newBackupPath(t);
    const { logId } = await backUp(t, [master], backup);
    const path = newBackupPath(t);
    const before = describeFiles(backup);
    const assertFails = async (exitCode: number, message: RegExp, ...args: string[]) => {
      const { code, errors, output } = await runCommand(t, [], ['restore', ...args]).ended;
      assert.match(errors, message);
      assert.deepEqual(
        [code, output, describeFiles(path), describeFiles(backup)],
        [exitCode, '', null, before],
      );
    };
    await assertFails(64, /unique part/, backup, path, '--log-id', 'restored-');
    await assertFails(75, /in use/, source, path);
    await assertFails(75, /in use/, backup, path, source);
    await master.stop();
    await assertFails(1, /is not empty.*--over/, backup, path, source);
    await assertFails(1, /own log id/, backup, path, '--log-id', logId);
    await assertFails(1, /same directory/, backup, path, `${path}/`);
    await assertFails(1, /is inside/, backup, join(backup, 'inner'));
    await assertFails(64, /at least one directory/, backup);
    await assertFails(64, /--log-id must be/, backup, path, '--log-id', 'a b');
    await assertFails(66, /does not exist/, newBackupPath(t), path);
    await assertFails(73, /ENOTDIR/, backup, path, cluster.file('master'));
    flipBit(cluster.file('master'), 5000);
    await assertFails(65, /nothing was restored: .*damaged/, source, path);
  });

  it('leaves a directory unfinished after an abort or a change of the backup', async (t) => {
    const { master, source: backup } = await startSource(t);
    await master.stop();
    const path = newBackupPath(t);
    const prepared = await prepareRestore({ backup, paths: [path], onProgress: ignore });
    await assert.rejects(writeRestore(prepared, AbortSignal.abort()), { name: 'AbortError' });
    fs.writeFileSync(join(backup, 'new'), '');
    await assert.rejects(writeRestore(prepared, t.signal), { exitCode: 75 });
    assert.equal((await verifyDirectory(path)).damaged[0]?.file, 'restore-unfinished');
    fs.writeFileSync(join(path, 'notes.txt'), '');
    await assert.rejects(restoreInProcess(backup, [path]), /contains notes.txt/);
  });

  for (const [FAULT, end] of [
    ['kill', 'SIGKILL'],
    ['ENOSPC', 73],
  ] as const) {
    it(`after ${FAULT} leaves no partial log that a node opens, and can be run again`, async (t) => {
      const { master, source } = await startSource(t);
      await master.stop();
      const { command, env } = programOf('cli');
      const NODE_OPTIONS = `${env.NODE_OPTIONS ?? ''} --import=${FAULTY_DISK}`;
      const run = async (fault: object) => {
        const paths = [newBackupPath(t), newBackupPath(t)];
        const line = [...command, 'restore', source, ...paths];
        return {
          paths,
          ...(await new CommandRun(t, line, { ...env, NODE_OPTIONS, ...fault }).ended),
        };
      };
      const calls = Number((await run({})).errors);
      assert(calls > 20);
      // The last calls finish one directory after the other.
      for (let at = 1; at <= calls; at += FAULT === 'kill' && at > calls - 20 ? 2 : 7) {
        const { paths, code, signal, errors } = await run({ FAULT, FAULT_AT: at });
        if (code !== 0) assert.equal(code ?? signal, end, errors);
        const unfinished = paths.filter((path) => fs.existsSync(join(path, 'restore-unfinished')));
        for (const path of unfinished) {
          const opening = openStorage(path, {
            fsync: 'always',
            onSynced: ignore,
            onFailed: ignore,
          });
          await assert.rejects(opening, /Run the restore again/);
        }
        if (unfinished.length > 0 || !paths.some(containsLog))
          await restoreInProcess(source, paths);
        const [first, second] = await Promise.all(paths.map((path) => verifyDirectory(path)));
        assert.deepEqual([first?.ok, first?.length, first?.consumers?.length], [true, 40, 1]);
        assert.deepEqual(second, first);
      }
    });
  }
});
