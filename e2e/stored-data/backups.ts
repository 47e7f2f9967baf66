/** A backup by the command of an earlier build, and the directories that its `restore` made of one. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { backUp, removeMark, runRestore } from '../../harness/backup/support.ts';
import { runCommand } from '../../harness/support/command.ts';
import { copyDirectory, newDirectory } from '../../harness/support/directory.ts';
import { health, untilHealth } from '../../harness/support/http/client.ts';
import { openStorage } from '../../src/lib/server/storage/storage.ts';
import type { Build } from './build.ts';
import {
  assertConsumersResume,
  assertRestoredConsumers,
  assertSameConsumers,
  type StoredConsumers,
  writeConsumers,
} from './consumers.ts';
import { assertNoDamage, assertVerifies, openCluster, PATIENT } from './current-nodes.ts';
import type { StoredCluster } from './fixed-cluster.ts';
import type { Fixture } from './fixtures.ts';
import { findFiles } from './formats.ts';
import { appendToBoth, assertAppendsAreChecked, assertServes, fillLog, recordLog } from './log.ts';

/** The first commit whose restore leaves no deliveries in flight. */
const RESTORE_ENDS_DELIVERIES = '09efd88d';

export interface StoredBackup extends StoredCluster {
  readonly consumers: StoredConsumers;
}

export interface StoredRestore extends StoredCluster {
  readonly hasReleased: boolean;
}

const listNodeDirectories = (root: string) => ['master', 's1'].map((id) => join(root, id));

export async function writeBackup(build: Build, root: string): Promise<StoredBackup> {
  const source = build.newCluster(true, PATIENT);
  await source.start('s1');
  const master = await source.startRecovered();
  const log = await recordLog(build, master, await fillLog(build, master));
  const consumers = await writeConsumers(build, master);
  const { length } = await health(master);
  await build.startCommand('backup', join(root, 'backup'), '--nodes', master.url).succeeded();
  return { log, length, consumers };
}

export async function writeRestore(build: Build, root: string): Promise<StoredRestore> {
  const parent = newDirectory(build.t);
  const { log, consumers } = await writeBackup(build, parent);
  const paths = [join(parent, 'backup'), ...listNodeDirectories(root)];
  const output = await build.startCommand('restore', ...paths, '--json').succeeded();
  const { logId, length } = JSON.parse(output);
  const hasReleased = build.contains(RESTORE_ENDS_DELIVERIES);
  return { log: { ...log, logId }, length, consumers, hasReleased };
}

/** Current nodes serve the result of a restore. */
export async function checkRestored(t: TestContext, fixture: Fixture<StoredRestore>) {
  const { log, length, consumers, hasReleased } = fixture.expected;
  await assertVerifies(join(fixture.root, 's1'), length);
  const cluster = openCluster(t, fixture);
  await assertServes(await cluster.start('s1'), log);
  const master = await cluster.startRecovered();
  await untilHealth(master, { status: 'ok' });
  await assertAppendsAreChecked(master, log);
  if (consumers !== null) await assertRestoredConsumers(master, consumers, hasReleased);
  assertNoDamage(master);
  await cluster.stop();
}

/** The current command restores this directory of a fixture. */
export async function checkRestore(t: TestContext, fixture: Fixture<StoredCluster>, name: string) {
  const root = newDirectory(t);
  const source = join(fixture.root, name);
  const { logId, length } = await runRestore(t, source, ...listNodeDirectories(root));
  assert.equal(length, fixture.expected.length);
  const log = { ...fixture.expected.log, logId };
  const expected = { ...fixture.expected, log, hasReleased: true };
  await checkRestored(t, { ...fixture, root, expected });
}

/** The current code verifies a backup, serves its copies unless they are marked, and continues and marks it. */
export async function checkBackup(t: TestContext, fixture: Fixture<StoredBackup>) {
  const { log, length, consumers } = fixture.expected;
  const path = join(fixture.root, 'backup');
  const verified = await runCommand(t, [], ['verify', path]).succeeded();
  assert.match(verified, new RegExp(`^ok: seq \\d+ to ${length}, `));

  const isMarked = () => findFiles(path, 'replicated-log-backup/1').length > 0;
  for (const directory of listNodeDirectories(fixture.root)) {
    copyDirectory(path, directory);
    if (!isMarked()) continue;
    const opening = openStorage(directory, { fsync: 'always', onSynced() {}, onFailed() {} });
    await assert.rejects(opening, { exitCode: 78 });
    // Only a cluster with the backup's log id can continue it.
    removeMark(directory);
  }
  const cluster = openCluster(t, fixture);
  await assertServes(await cluster.start('s1'), log);
  const master = await cluster.startRecovered();
  await untilHealth(master, { status: 'ok' });
  await assertServes(master, log);
  await assertAppendsAreChecked(master, log);
  await assertSameConsumers(master, consumers);
  await assertConsumersResume(master, consumers);
  await appendToBoth(master, ['of the current version']);
  assert.equal((await backUp(t, [master], path)).added, 1);
  await assertVerifies(path, length + 1);
  assert(isMarked());
  await cluster.stop();
}
