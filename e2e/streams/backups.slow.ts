/** The backups, the restore and the move to a new cluster that docs/operate/streams.md describes. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { assertRejected, backUp, newBackupPath } from '../../harness/backup/support.ts';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { findBlock } from '../../harness/manual/production-machine.ts';
import { clientOf } from '../../harness/sdk/client/support.ts';
import {
  daysLater,
  type GatewayRun,
  readReadiness,
  senderTo,
  startGateway,
  stopGateway,
} from '../../harness/streams/gateway.ts';
import { CommandRun, runCommand } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { type HasUrl, health, mustAppend, put } from '../../harness/support/http/client.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { commandOf, programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

const GARBAGE = ['--garbage-bytes', '100000'];
/** Runs before each command of the page's script. With `DAMAGE`, it damages the backup before `verify`. */
const DAMAGE = '[ "$1$DAMAGE" != verifyyes ] || rm "$2"/log*';

/** Starts a backup of the node into `root`. */
type StartBackup = (t: TestContext, node: HasUrl, root: string, env?: object) => CommandRun;

const startScript: StartBackup = (t, node, root, env = {}) => {
  const line = programOf('cli').command.map((word) => `'${word}'`);
  const bin = newDirectory(t);
  const wrapper = `#!/bin/sh\n${DAMAGE}\ncd '${ROOT}'\nexec ${line.join(' ')} "$1" '${root}'/"$2"\n`;
  fs.writeFileSync(join(bin, 'replicated-log'), wrapper, { mode: 0o755 });
  fs.writeFileSync(join(bin, 'env'), `REPLICATED_LOG_NODES=${node.url}\n`);
  const script = findBlock('#!/bin/sh', textOf('docs/operate/streams.md'))
    .replace('/etc/replicated-log.env', join(bin, 'env'))
    .replaceAll('/mnt/backup/replicated-log', root);
  return new CommandRun(t, ['sh', '-c', script], { PATH: `${bin}:${process.env.PATH}`, ...env });
};

const startCronJob: StartBackup = (t, node, root) => {
  const manifest = textOf('deploy/kubernetes/failover/backup.yaml');
  const [, program = ''] = /# args: \[(\S+), \/backup\/streams, "24"\]/.exec(manifest) ?? [];
  const line = [...commandOf(join(ROOT, program)), root, '3'];
  return new CommandRun(t, line, { REPLICATED_LOG_NODES: node.url });
};

/** Resolves when the log is trimmed past its current end. */
async function compact(gateway: GatewayRun, node: HasUrl): Promise<void> {
  const { length } = await health(node);
  await senderTo(gateway)('PUT', '/garbage', 'x'.repeat(300_000));
  await senderTo(gateway)('DELETE', '/garbage');
  await waitFor('the trim', async () => (await health(node)).start > length + 1);
}

/** Restores a backup, and starts a node on it. */
async function restore(t: TestContext, backup: string, env = {}) {
  const DATA_DIR = newDirectory(t);
  await runCommand(t, [], ['restore', backup, DATA_DIR]).succeeded();
  return await processes.startMaster(t, [], { DATA_DIR, ...env });
}

const listBackups = (root: string) => fs.readdirSync(root).sort();

/** Creates directories that are named like earlier backups of this log. */
function addOldBackups(root: string, name: string, count: number): string[] {
  const names = Array.from({ length: count }, (_, at) => name.replace(/^\d{4}/, `${2001 + at}`));
  for (const old of names) fs.mkdirSync(join(root, old));
  return names;
}

for (const [name, startBackup] of [
  ["the page's script", startScript],
  ["the CronJob's program", startCronJob],
] as const) {
  describe(name, { concurrency: 2 }, () => {
    it('succeeds after a compaction, and restores the newest streams', async (t) => {
      const { master } = await startCluster(t, { count: 0 });
      const gateway = await startGateway(t, [master], GARBAGE);
      const root = newDirectory(t);
      await senderTo(gateway)('PUT', '/chat', 'monday,');
      await startBackup(t, master, root).succeeded();
      const [first = ''] = listBackups(root);
      // The script's names have whole seconds.
      fs.renameSync(join(root, first), join(root, first.replace(/^\d{4}/, '2000')));
      await senderTo(gateway)('POST', '/chat', 'tuesday');
      await compact(gateway, master);
      await startBackup(t, master, root).succeeded();
      const node = await restore(t, join(root, listBackups(root)[1] as string));
      const { text } = await senderTo(await startGateway(t, [node]))('GET', '/chat');
      assert.equal(text, 'monday,tuesday');
    });

    it('drops only the oldest backups of the same log, and none after a failure', async (t) => {
      const { master } = await startCluster(t, { count: 0 });
      await mustAppend(master, { message: 'any' });
      const root = newDirectory(t);
      await startBackup(t, master, root).succeeded();
      const [first = ''] = listBackups(root);
      fs.rmSync(join(root, first), { recursive: true });
      const same = addOldBackups(root, first, 4);
      const other = addOldBackups(root, `${first}-other`, 4);

      const rejecting = await startCluster(t, { count: 0, master: { API_TOKEN: 'unknown-to-it' } });
      assert.equal((await startBackup(t, rejecting.master, root).ended).code, 1);
      assert.deepEqual(listBackups(root), [...same, ...other].sort());
      await startBackup(t, master, root).succeeded();
      assert.deepEqual(listBackups(root).slice(0, -1), [...same.slice(2), ...other].sort());
    });
  });
}

describe('a backup of streams', { concurrency: 2 }, () => {
  it('gets no date from the script, and replaces none, if it fails verify', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await mustAppend(master, { message: 'any' });
    const root = newDirectory(t);
    const old = addOldBackups(root, `2000-01-01T000000-${(await health(master)).logId}`, 4);
    const { code, errors } = await startScript(t, master, root, { DAMAGE: 'yes' }).ended;
    assert.deepEqual([code, listBackups(root)], [65, [...old, 'new']]);
    assert.notEqual(errors, '');
  });

  it('in one directory fails after a compaction, with a link to the script', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    const gateway = await startGateway(t, [master], GARBAGE);
    await senderTo(gateway)('PUT', '/chat');
    const path = newBackupPath(t);
    await backUp(t, [master], path);
    await compact(gateway, master);
    const message = /^(?!.*retention).*a trim has overtaken .*docs\/operate\/streams\.md#backups/;
    await assertRejected(t, [master], path, 1, message);
  });

  it('that is eight days old restores whole, although its lifetime is a week', async (t) => {
    const week = ['--lifetime', '7d'];
    const { master } = await startCluster(t, { count: 0 });
    const gateway = await startGateway(t, [master], [...GARBAGE, ...week]);
    await senderTo(gateway)('PUT', '/in-snapshot', 'one');
    await compact(gateway, master);
    await senderTo(gateway)('PUT', '/after-snapshot', 'two');
    await senderTo(gateway)('PUT', '/ttl', 'three', { 'stream-ttl': '86400' });
    const path = newBackupPath(t);
    await backUp(t, [master], path);

    const node = await restore(t, path, daysLater(8));
    const restored = await startGateway(t, [node], week, daysLater(8));
    const read = async (stream: string) => (await senderTo(restored)('GET', stream)).text;
    assert.deepEqual([await read('/in-snapshot'), await read('/after-snapshot')], ['one', 'two']);
    assert.equal((await senderTo(restored)('GET', '/ttl')).summary, '404 no-stream');
    assert.equal((await readReadiness(restored)).status, 'ok');
  });

  it('moves the streams of a shared log to a new cluster, and the jobs stay', async (t) => {
    const { master } = await startCluster(t, { count: 0 });
    await mustAppend(master, { message: 'a job' });
    await put(`${master.url}/consumers/mailer`, { holdRetention: true });
    const shared = await startGateway(t, [master], GARBAGE);
    const { headers } = await senderTo(shared)('PUT', '/chat', 'read,');
    await senderTo(shared)('POST', '/chat', 'unread');
    const { reason } = await waitFor('the warning', async () => {
      const readiness = await readReadiness(shared);
      return readiness.status === 'degraded' && readiness;
    });
    assert.match(reason, /their own cluster.*--drop-foreign deletes .*events and unfinished jobs/);
    await stopGateway(shared);
    const path = newBackupPath(t);
    await backUp(t, [master], path);

    const node = await restore(t, path);
    await runCommand(t, [node], ['consumers', 'delete', 'mailer']).succeeded();
    const moved = await startGateway(t, [node], [...GARBAGE, '--drop-foreign']);
    await compact(moved, node);
    await stopGateway(moved);
    const gateway = await startGateway(t, [node]);
    const target = `/chat?offset=${headers.get('stream-next-offset')}`;
    assert.equal((await senderTo(gateway)('GET', target)).text, 'unread');
    assert.equal((await readReadiness(gateway)).status, 'ok');
    assert.equal((await clientOf([master]).get(1)).message, 'a job');
  });
});
