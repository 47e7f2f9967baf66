/** `restore --over` deletes a node's files only if the backup has all its messages. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import {
  appendBatches,
  backUp,
  describeFiles,
  findText,
  newBackupPath,
  restoreInProcess,
  runRestore,
  saveEdits,
} from '../../harness/backup/support.ts';
import { CommandRun, runCommand } from '../../harness/support/command.ts';
import { isInDepth } from '../../harness/support/depth.ts';
import { copyDirectory, newDirectory } from '../../harness/support/directory.ts';
import { SMALL_SEGMENTS } from '../../harness/support/disk/segment-files.ts';
import {
  append,
  type HasUrl,
  messages,
  mustAppend,
  request,
  waitForMessages,
} from '../../harness/support/http/client.ts';
import { ConsumerAt } from '../../harness/support/http/consumers.ts';
import { newDiskCluster } from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { prepareRestore, writeRestore } from '../../src/lib/backup/restore.ts';
import { openStorage } from '../../src/lib/server/storage/storage.ts';
import { verifyDirectory } from '../../src/lib/server/storage/verify/verify.ts';

const SECRET = 'sk-live-Zq7hunter2';
const FAULTY_DISK = new URL('faulty-disk.mjs', import.meta.url).href;
const OVER = { isOver: true };
const ignore = () => {};

/** Takes a backup in which the first message is replaced. */
async function backUpClean(t: TestContext, master: HasUrl): Promise<string> {
  const first = (await request(`${master.url}/messages/1`)).body;
  const path = newBackupPath(t);
  await backUp(t, [master], path, '--replace', saveEdits(t, [{ ...first, message: 'removed' }]));
  return path;
}

function copyOf(t: TestContext, path: string): string {
  const copy = newBackupPath(t);
  copyDirectory(path, copy);
  return copy;
}

/** A stopped node with two messages, its backup, and a copy of its directory with only the first. */
async function stopSource(t: TestContext) {
  const cluster = newDiskCluster(t);
  const path = cluster.directory('master');
  await mustAppend(await cluster.startRecovered(), { message: SECRET });
  await cluster.node('master').stop();
  const lagging = copyOf(t, path);
  const master = await cluster.startRecovered();
  await mustAppend(master, { message: 'second' });
  const backup = await backUpClean(t, master);
  await cluster.node('master').stop();
  return { cluster, path, lagging, backup };
}

/** Asserts that the restore exits with 1, also as a dry run, and leaves all directories as they were. */
async function assertRejected(t: TestContext, reason: RegExp, backup: string, ...paths: string[]) {
  const before = paths.map(describeFiles);
  for (const options of [['--over'], ['--over', '--dry-run']]) {
    const { code, errors } = await runCommand(t, [], ['restore', backup, ...paths, ...options])
      .ended;
    assert.match(errors, reason);
    assert.deepEqual([code, paths.map(describeFiles)], [1, before]);
  }
}

describe('restore --over', { concurrency: 2 }, () => {
  it('changes no directory if one has a later message than the backup', async (t) => {
    const { cluster, path, lagging, backup } = await stopSource(t);
    await mustAppend(await cluster.startRecovered(), { message: 'late' });
    await cluster.node('master').kill();
    await assertRejected(
      t,
      /has seq 3 to 3, which the backup lacks; stop all/,
      backup,
      lagging,
      path,
    );
  });

  it('rejects a directory with another message at a seq of the backup', async (t) => {
    const { cluster, path, lagging, backup } = await stopSource(t);
    fs.rmSync(path, { recursive: true });
    copyDirectory(lagging, path);
    await mustAppend(await cluster.startRecovered(), { message: 'another second' });
    await cluster.node('master').stop();
    await assertRejected(t, /has a message at seq 2 that the backup lacks/, backup, path);
  });

  it('rejects what is not the directory of a node with that log', async (t) => {
    const { path, lagging, backup } = await stopSource(t);
    const other = newBackupPath(t);
    const { logId } = await restoreInProcess(backup, [other]);
    const reason = new RegExp(`has the log ${logId}, but .* omit it, .* with --log-id ${logId}`);
    await assertRejected(t, reason, backup, path, other);
    await assertRejected(t, /is missing or empty/, backup, path, newBackupPath(t));
    await assertRejected(t, /is a backup/, backup, path, copyOf(t, backup));
    const waiting = newDirectory(t);
    fs.writeFileSync(join(waiting, 'reserve'), '');
    await assertRejected(t, /has no log/, backup, path, waiting);
    fs.mkdirSync(join(lagging, 'certs'));
    await assertRejected(t, /contains certs, which no node writes/, backup, path, lagging);
  });

  it('checks all directories again under their locks, before it changes any', async (t) => {
    const { cluster, path, lagging, backup } = await stopSource(t);
    const paths = [lagging, path];
    const prepared = await prepareRestore({ backup, paths, ...OVER, onProgress: ignore });
    const master = await cluster.startRecovered();
    await mustAppend(master, { message: 'late' });
    await assert.rejects(writeRestore(prepared, t.signal), { exitCode: 75 });
    await cluster.node('master').stop();
    await assert.rejects(writeRestore(prepared, t.signal), /which the backup lacks/);
    const verified = await Promise.all(paths.map((each) => verifyDirectory(each)));
    assert.deepEqual(
      verified.map(({ ok, length }) => [ok, length]),
      [
        [true, 1],
        [true, 3],
      ],
    );
  });

  it('changes nothing with --dry-run', async (t) => {
    const { path, backup } = await stopSource(t);
    const before = describeFiles(path);
    const { logId: backupLogId } = await verifyDirectory(path);
    const expected = { backupLogId, start: 1, length: 2, directories: [path] };
    assert.deepEqual(await runRestore(t, backup, path, '--over', '--dry-run'), expected);
    assert.deepEqual(describeFiles(path), before);
  });

  it('accepts a node that has only messages which the cluster has trimmed', async (t) => {
    const { cluster, lagging } = await stopSource(t);
    for (const before of [3, 4, 5, 6]) {
      const master = await cluster.startRecovered();
      await mustAppend(master, { message: 'of a new epoch' });
      await request(`${master.url}/messages?before=${before}`, { method: 'DELETE' });
      await cluster.node('master').stop();
    }
    const { start } = await restoreInProcess(cluster.directory('master'), [lagging], OVER);
    assert.deepEqual([start, findText(lagging, SECRET)], [6, []]);
  });

  it('does not continue an interrupted run with a shorter backup', async (t) => {
    const { path, lagging, backup } = await stopSource(t);
    const prepared = await prepareRestore({ backup, paths: [path], ...OVER, onProgress: ignore });
    await assert.rejects(writeRestore(prepared, AbortSignal.abort()), { name: 'AbortError' });
    await assertRejected(t, /unfinished restore of another backup, up to seq 2/, lagging, path);
    assert.equal((await restoreInProcess(backup, [path], OVER)).length, 2);
  });

  it('replaces every file of members, which then elect a master', async (t) => {
    const members = await processes.startMembers(t, 3, SMALL_SEGMENTS);
    const master = await members.master();
    await mustAppend(master, { message: SECRET });
    await appendBatches(master, 'batch', 4);
    await new ConsumerAt(master).create();
    const backup = await backUpClean(t, master);
    const [, ...later] = await messages(master);
    await Promise.all(members.nodes.map((node) => node.kill()));
    const paths = members.nodes.map(({ directory }) => directory);
    fs.writeFileSync(join(paths[0] as string, 'discarded-1.ndjson'), SECRET);

    await runRestore(t, backup, ...paths, '--over');
    assert.deepEqual(
      paths.flatMap((path) => findText(path, SECRET)),
      [],
    );
    await Promise.all(members.nodes.map((node) => node.start()));
    await mustAppend(await members.waitUntilHealthy(), { message: 'next' });
    await waitForMessages(members.nodes, ['removed', ...later, 'next']);
  });

  for (const [FAULT, end] of [
    ['kill', 'SIGKILL'],
    ['ENOSPC', 73],
  ] as const) {
    it(`after ${FAULT} at any step leaves a whole log or none, and can be run again`, async (t) => {
      const cluster = processes.newDiskCluster(t, SMALL_SEGMENTS);
      const master = await cluster.startRecovered();
      await mustAppend(master, { message: SECRET });
      await appendBatches(master, 'batch', 4);
      await new ConsumerAt(master).create();
      const backup = await backUpClean(t, master);
      await master.stop();
      const { command, env } = programOf('cli');
      const NODE_OPTIONS = `${env.NODE_OPTIONS ?? ''} --import=${FAULTY_DISK}`;
      const run = async (fault: object) => {
        const paths = [0, 1].map(() => copyOf(t, cluster.directory('master')));
        const line = [...command, 'restore', backup, ...paths, '--over'];
        const variables = { ...env, NODE_OPTIONS, ...fault };
        return { paths, ...(await new CommandRun(t, line, variables).ended) };
      };
      const calls = Number((await run({})).errors);
      assert(calls > 40);
      const step = isInDepth ? 1 : { kill: 5, ENOSPC: 23 }[FAULT];
      for (let at = 1; at <= calls; at += step) {
        const { paths, code, signal, errors } = await run({ FAULT, FAULT_AT: at });
        const where = `at call ${at} of ${calls}: ${errors}`;
        if (code !== 0) assert.equal(code ?? signal, end, where);
        let isDone = true;
        for (const path of paths) {
          const { ok, logId, length } = await verifyDirectory(path);
          isDone &&= ok && String(logId).startsWith('restored-');
          if (ok) assert.equal(length, 41, where);
          else {
            const options = { fsync: 'always', onSynced: ignore, onFailed: ignore } as const;
            await assert.rejects(openStorage(path, options), /Run the restore again/, where);
          }
        }
        if (!isDone) await restoreInProcess(backup, paths, OVER);
        const [first, second] = await Promise.all(paths.map((path) => verifyDirectory(path)));
        assert.deepEqual(
          [first?.ok, first?.length, first?.consumers],
          [true, 41, ['mailer']],
          where,
        );
        assert.deepEqual(second, first, where);
        assert.deepEqual(
          paths.flatMap((path) => findText(path, SECRET)),
          [],
          where,
        );
        for (const path of paths) fs.rmSync(path, { recursive: true });
      }
    });
  }

  it('of only a fixed master makes it report log-mismatch, until the others are restored', async (t) => {
    const cluster = await newDiskCluster(t).launch(3);
    const master = await cluster.waitUntilHealthy();
    await mustAppend(master, { message: SECRET });
    const backup = await backUpClean(t, master);
    await master.stop();
    const { logId } = await runRestore(t, backup, master.directory, '--over');
    await master.start();

    await waitFor('the report', () => master.process.events('log-mismatch').length > 0);
    const { status, body } = await request(`${master.url}/readyz`);
    assert.equal(status, 503);
    assert.match(body.detail, new RegExp(`restore the others with --over --log-id ${logId}`));
    const { code, output } = await runCommand(t, cluster.nodes, ['health']).ended;
    assert.match(output, /log-mismatch/);
    assert.notEqual(code, 0);
    assert.equal((await append(master, { message: 'rejected', w: 1 })).status, 503);

    for (const secondary of cluster.others(master)) {
      await secondary.stop();
      await runRestore(t, backup, secondary.directory, '--over', '--log-id', logId);
      await secondary.start();
    }
    await mustAppend(await cluster.waitUntilHealthy(), { message: 'next' });
    await waitForMessages(cluster.nodes, ['removed', 'next']);
    assert.equal((await request(`${master.url}/readyz`)).status, 200);
  });
});
