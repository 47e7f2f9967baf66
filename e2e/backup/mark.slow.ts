/** No node starts from a backup, and no other user can read one. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import {
  appendBatches,
  backUp,
  describeFiles,
  newBackupPath,
  removeMark,
  restoreInProcess,
  startCopy,
} from '../../harness/backup/support.ts';
import { BASELINE, missingHistory, releasedProgram } from '../../harness/releases/history.ts';
import { CommandRun, runCommand } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { messages, mustAppend } from '../../harness/support/http/client.ts';
import { ConsumerAt } from '../../harness/support/http/consumers.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { programOf } from '../../harness/support/runtime.ts';

const isMarked = (path: string) => fs.existsSync(join(path, 'is-backup'));

async function startBackedUp(t: TestContext, count = 0) {
  const { master } = await startCluster(t, { count });
  await mustAppend(master, { message: 'a' });
  const path = newBackupPath(t);
  await backUp(t, [master], path);
  return { master, path };
}

describe('the mark of a backup', { concurrency: 2 }, () => {
  it('ends a node on a copy with 78, changes nothing, and names a restore that works', async (t) => {
    const { path } = await startBackedUp(t);
    const DATA_DIR = join(newDirectory(t), "Ann's copy");
    execFileSync('sh', ['-c', 'mkdir "$1" && cp "$0"/* "$1"', path, DATA_DIR]);
    assert(isMarked(DATA_DIR));
    const before = describeFiles(DATA_DIR);
    const { command, env } = programOf('cli');
    const environment = { ...env, DATA_DIR, PORT: String(await freePort()) };
    const { code, errors } = await new CommandRun(t, [...command, 'master'], environment).ended;
    assert.deepEqual([code, describeFiles(DATA_DIR)], [78, before], errors);

    const [, operands] = /is a backup.*: replicated-log (restore .*)/.exec(errors) ?? [];
    const words = execFileSync('sh', ['-c', `printf '%s\\n' ${operands}`], { encoding: 'utf8' });
    const args = words.trimEnd().split('\n');
    await runCommand(t, [], args).succeeded();
    assert.deepEqual(await messages(await startCopy(t, args.at(-1) as string)), ['a']);
  });

  it('is added to a backup of an earlier build by its next run', async (t) => {
    const { master, path } = await startBackedUp(t, 1);
    await backUp(t, [master], removeMark(path));
    assert(isMarked(path));
  });

  it('lets the baseline continue, verify and restore it', { skip: missingHistory }, async (t) => {
    const { master, path } = await startBackedUp(t);
    const cli = await releasedProgram(BASELINE, 'cli');
    const runBaseline = (...args: string[]) =>
      new CommandRun(t, [process.execPath, cli, ...args], {}).succeeded();
    const restored = newBackupPath(t);
    await mustAppend(master, { message: 'b' });
    await runBaseline('backup', path, '--nodes', master.url);
    await runBaseline('verify', path);
    await runBaseline('restore', path, restored);
    assert(isMarked(path));
    assert.deepEqual(await messages(await startCopy(t, restored)), ['a', 'b']);
  });

  it('is not added to the DATA_DIR of a stopped secondary', async (t) => {
    const cluster = await processes.newDiskCluster(t).launch(3);
    const master = await cluster.waitUntilHealthy();
    await mustAppend(master, { message: 'a', w: 3 });
    const s1 = cluster.node('s1');
    await s1.stop();
    await backUp(t, [master], s1.directory);
    assert(!isMarked(s1.directory));
    await s1.start();
    await mustAppend(master, { message: 'b', w: 3 });
  });
});

it('only the owner can read a backup, and a restore of one that everyone can read', async (t) => {
  const umask = process.umask(0o022);
  t.after(() => process.umask(umask));
  const listOpen = (path: string) =>
    ['.', ...fs.readdirSync(path)].filter((name) => fs.statSync(join(path, name)).mode & 0o077);
  const { master, path } = await startBackedUp(t);
  await new ConsumerAt(master).create();
  await appendBatches(master, 'sealed', 10);
  await backUp(t, [master], path);
  assert.deepEqual(listOpen(path), []);

  execFileSync('chmod', ['-R', 'a+rX', path]);
  assert.equal((await backUp(t, [master], path)).length, 101);
  const restored = newBackupPath(t);
  await restoreInProcess(path, [restored]);
  assert.deepEqual(listOpen(restored), []);
});
