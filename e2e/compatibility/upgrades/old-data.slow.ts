/**
 * Each release, and a commit of each format, writes data directories with all that it supports.
 * Current nodes must open them and serve everything unchanged.
 */

import assert from 'node:assert/strict';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import {
  backUp,
  copyDirectory,
  newBackupPath,
  runRestore,
} from '../../../harness/backup/support.ts';
import { dropAddedFields } from '../../../harness/releases/added-fields.ts';
import {
  contains,
  FORMATS,
  isAllReleases,
  isThorough,
  missingHistory,
  NEWEST,
  RELEASES,
  supports,
} from '../../../harness/releases/history.ts';
import { assertSameStreams, writeStreams } from '../../../harness/streams/stored-streams.ts';
import { CommandRun, runCommand } from '../../../harness/support/command.ts';
import { indexedSegments, SMALL_SEGMENTS } from '../../../harness/support/disk/segment-files.ts';
import {
  type HasUrl,
  health,
  messages,
  mustAppend,
  request,
  setFaults,
  untilHealth,
  waitForLength,
} from '../../../harness/support/http/client.ts';
import type { TestCluster } from '../../../harness/support/nodes/checked-cluster.ts';
import { PROCESSES } from '../../../harness/support/nodes/node-process.ts';
import { OldRelease } from '../../../harness/support/nodes/old-release.ts';
import {
  kill,
  type Member,
  type NodeProcess,
  processes,
} from '../../../harness/support/nodes/processes.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { parseCheckpoint } from '../../../src/lib/server/storage/checkpoint.ts';
import { verifyDirectory } from '../../../src/lib/server/storage/verify/verify.ts';
import {
  assertConsumersResume,
  assertRestoredConsumers,
  assertSameConsumers,
  type StoredConsumers,
  writeConsumers,
} from './stored-consumers.ts';
import { assertFormats, findFiles, listFormats, type Scenario } from './stored-formats.ts';
import { StoredLog } from './stored-log.ts';
import { checkRareFiles } from './stored-rare-files.ts';

/** No test here waits for a heartbeat to time out. */
const PATIENT = { HEARTBEAT_TIMEOUT_MS: 60_000 };
/** Trims nothing, but makes a master write `openMs` records. */
const RETENTION = { RETAIN_MS: 86_400_000 };
/** The first commit whose membership can change. */
const MEMBERSHIP_CHANGES = '628d6e2';
/** The first commit that stores the id of a disk in `disk.json`, not in `members.json`. */
const DISK_FILE = 'f83fdf81';
/** The first commit whose restore leaves no deliveries in flight. */
const RESTORE_ENDS_DELIVERIES = '09efd88d';

/** Identifies the index files of both nodes. A rewritten file differs even with the same content. */
async function listIndexes(cluster: TestCluster<NodeProcess>): Promise<string[]> {
  const paths: string[] = [];
  for (const id of ['master', 's1'])
    paths.push(...(await indexedSegments(cluster.directory(id))).map((one) => one.indexPath));
  return paths.map((path) => `${path}, written at ${statSync(path).mtimeMs}`);
}

/** @param mayBuildIndexes whether the directory was written without indexes */
function assertNoDamage(node: NodeProcess, mayBuildIndexes: boolean): void {
  const events = ['index-damaged', 'segment-damaged', ...(mayBuildIndexes ? [] : ['index-built'])];
  assert.deepEqual(
    events.flatMap((event) => node.events(event)),
    [],
  );
}

async function assertVerifies(directory: string, length: number): Promise<void> {
  const verified = await verifyDirectory(directory);
  assert.deepEqual([verified.damaged, verified.ok, verified.length], [[], true, length]);
  // A node ignores a checkpoint that it cannot parse.
  for (const path of findFiles(directory, 'replicated-log-checkpoint/1'))
    assert.notEqual(parseCheckpoint(readFileSync(path, 'utf8').trim()), null);
}

/** Runs the command of an earlier version, and resolves with its output. */
function runOldCommand(t: TestContext, release: OldRelease, args: string[]): Promise<string> {
  const command = [process.execPath, release.program('cli'), ...args];
  return new CommandRun(t, command, { NODE_V8_COVERAGE: '' }).succeeded();
}

/**
 * Restores a directory, and checks what current nodes serve from the result.
 * @param restore by default, the current command
 */
async function assertRestores(
  t: TestContext,
  path: string,
  log: StoredLog,
  consumers: StoredConsumers | null,
  restore = runRestore,
  hasReleased = true,
): Promise<void> {
  const cluster = await processes.newDiskCluster(t, PATIENT).addAll(['master', 's1']);
  const directories = cluster.nodes.map(({ directory }) => directory);
  const { logId, length } = await restore(t, path, ...directories);
  await assertVerifies(cluster.directory('s1'), length);
  await log.assertServedBy(await cluster.start('s1'), logId);
  const master = await cluster.startRecovered();
  await untilHealth(master, { status: 'ok' });
  await log.assertAppendsAreChecked(master);
  if (consumers !== null) await assertRestoredConsumers(master, consumers, hasReleased);
  assertNoDamage(master, false);
  await cluster.stop();
}

async function checkFixedMaster(t: TestContext, revision: string): Promise<void> {
  const cluster = processes.newDiskCluster(t, {
    FAULT_INJECTION: true,
    ...SMALL_SEGMENTS,
    ...PATIENT,
  });
  const release = await OldRelease.of(t, revision);
  const oldMaster = (directory: string) =>
    cluster.startRecovered({ DATA_DIR: cluster.directory(directory), ...RETENTION }, release);
  const oldSecondary = await cluster.start('s1', {}, release);
  const log = new StoredLog(revision);
  const first = await oldMaster('master');
  await log.fill(first);
  // This entry exists only on the first master, which truncates it when it returns after another
  // master.
  await setFaults(oldSecondary, { errorRate: 1 });
  await mustAppend(first, { message: 'alone', w: 1 });
  await kill(first);
  await setFaults(oldSecondary, { errorRate: 0 });
  const second = await oldMaster('second');
  await log.append(second, ['of the second master'], 'second');
  await kill(second);
  const third = await oldMaster('master');
  await log.append(third, ['of the third'], 'third');
  await log.record(third);
  await log.assertServedBy(oldSecondary);
  const hasConsumers = supports(revision, 'replicated-log-consumers/1');
  const consumers = hasConsumers ? await writeConsumers(third, revision) : null;
  const hasIndexes = supports(revision, 'replicated-log-index/1');
  const indexes = hasIndexes ? await listIndexes(cluster) : [];
  const { length } = await health(third);
  await kill(third, oldSecondary);
  assertFormats(cluster.directory('master'), revision, 'fixed');
  for (const id of ['master', 's1']) await assertVerifies(cluster.directory(id), length);
  if (isThorough) await assertRestores(t, cluster.directory('master'), log, consumers);

  for (const isFirstStart of [true, false]) {
    const secondary = await cluster.start('s1');
    // Before a master could send it anything that it has dropped.
    await log.assertServedBy(secondary);
    const master = await cluster.startRecovered();
    await untilHealth(master, { status: 'ok' });
    await log.assertServedBy(master);
    await log.assertAppendsAreChecked(master);
    if (consumers !== null) {
      if (isFirstStart) await assertSameConsumers(master, consumers);
      else await assertConsumersResume(master, consumers);
    }
    await log.append(master, ['of the current version']);
    await kill(master, secondary);
    for (const node of [master, secondary]) assertNoDamage(node, isFirstStart && !hasIndexes);
    if (hasIndexes) assert.deepEqual(await listIndexes(cluster), indexes);
  }
}

async function listMembers({ url }: HasUrl): Promise<object[]> {
  return (await request(`${url}/members`)).body.members;
}

async function checkMembers(t: TestContext, revision: string): Promise<void> {
  const members = await processes.startMembers(
    t,
    3,
    {},
    { runtime: await OldRelease.of(t, revision) },
  );
  const oldMaster = await members.master();
  const [other, demoted] = members.others(oldMaster) as [Member, Member];
  const streams = supports(revision, 'streams/1')
    ? await writeStreams(t, revision, [oldMaster, other, demoted])
    : null;
  if (streams === null) await mustAppend(oldMaster, { message: 'Hello', w: 3 });
  let list: object[] | null = null;
  if (contains(revision, MEMBERSHIP_CHANGES)) {
    // The stored list then differs from `MEMBERS`.
    await waitFor('the member to be demoted', async () => {
      const { url } = await members.master();
      return (await request(`${url}/members/${demoted.id}`, { method: 'DELETE' })).status === 200;
    });
    list = await listMembers(await members.master());
    assert.equal(list.length, 2);
  }
  const texts = await messages(await members.master());
  await waitForLength([oldMaster, other], (await health(await members.master())).length);
  const { logId, length } = await health(oldMaster);
  await kill(...members.nodes.map((member) => member.process));
  assertFormats(oldMaster.directory, revision, 'elected');
  await assertVerifies(oldMaster.directory, length);
  const hasDiskIds = supports(revision, 'replicated-log-members/1');
  const readDiskIds = (file: string) =>
    (hasDiskIds ? [oldMaster, other] : []).map(
      ({ directory }) => JSON.parse(readFileSync(join(directory, file), 'utf8')).disk,
    );
  const diskIds = readDiskIds(contains(revision, DISK_FILE) ? 'disk.json' : 'members.json');

  for (const member of members.nodes) member.runtime = PROCESSES;
  await Promise.all([oldMaster.start(), other.start()]);
  for (const member of members.awake) {
    assert.equal((await health(member)).logId, logId);
    assert.deepEqual(await messages(member), texts);
  }
  // Two members elect a master only if both trust their disks.
  const master = await members.master();
  assert.deepEqual(await messages(master), texts);
  if (list !== null) assert.deepEqual(dropAddedFields(await listMembers(master), list), list);
  assert.deepEqual(readDiskIds('disk.json'), diskIds);
  if (streams !== null) await assertSameStreams(t, members.awake, streams);
  await mustAppend(await members.master(), { message: 'of the current version', w: 2 });
  await kill(oldMaster.process, other.process);
}

/** Fills a cluster of an earlier version, and backs it up with the command of that version. */
async function writeBackup(t: TestContext, revision: string) {
  const release = await OldRelease.of(t, revision);
  const source = processes.newDiskCluster(t, PATIENT);
  await source.start('s1', {}, release);
  const oldMaster = await source.startRecovered({}, release);
  const log = new StoredLog(revision);
  await log.fill(oldMaster);
  await log.record(oldMaster);
  const consumers = await writeConsumers(oldMaster, revision);
  const { length } = await health(oldMaster);
  const path = newBackupPath(t);
  await runOldCommand(t, release, ['backup', path, '--nodes', oldMaster.url]);
  await source.stop();
  assertFormats(path, revision, 'backup');
  return { release, path, log, consumers, length };
}

/** The current code verifies, restores and continues an old backup. */
async function checkBackup(t: TestContext, revision: string): Promise<void> {
  const { path, log, consumers, length } = await writeBackup(t, revision);
  const verified = await runCommand(t, [], ['verify', path]).succeeded();
  assert.match(verified, new RegExp(`^ok: seq \\d+ to ${length}, `));
  if (isThorough || revision === NEWEST) await assertRestores(t, path, log, consumers);

  const cluster = await processes.newDiskCluster(t, PATIENT).addAll(['master', 's1']);
  for (const { directory } of cluster.nodes) copyDirectory(path, directory);
  await log.assertServedBy(await cluster.start('s1'));
  const master = await cluster.startRecovered();
  await untilHealth(master, { status: 'ok' });
  await log.assertServedBy(master);
  await log.assertAppendsAreChecked(master);
  await assertSameConsumers(master, consumers);
  await assertConsumersResume(master, consumers);
  await log.append(master, ['of the current version']);
  assert.equal((await backUp(t, [master], path)).added, 1);
  await assertVerifies(path, length + 1);
}

/** The old command restores its own backup. */
async function checkRestore(t: TestContext, revision: string): Promise<void> {
  const { release, path, log, consumers } = await writeBackup(t, revision);
  const restore: typeof runRestore = async (_, ...paths) => {
    const output = await runOldCommand(t, release, ['restore', ...paths, '--json']);
    for (const directory of paths.slice(1)) assertFormats(directory, revision, 'restore');
    return JSON.parse(output);
  };
  await assertRestores(
    t,
    path,
    log,
    consumers,
    restore,
    contains(revision, RESTORE_ENDS_DELIVERIES),
  );
}

const SCENARIOS = [
  // First, because it waits for the scrub.
  ['rare', 'with a lookup table, an interrupted scrub or a full disk', checkRareFiles],
  ['fixed', 'with a fixed master', checkFixedMaster],
  ['elected', 'with an elected master', checkMembers],
  ['backup', 'from its backup command', checkBackup],
  ['restore', 'from its restore command', checkRestore],
] as const;

/** The revisions that run a scenario. The gate has only the oldest and the newest release that support it. */
function listWriters(scenario: Scenario): string[] {
  const formats = listFormats(scenario);
  const isForAll = isAllReleases || scenario === 'fixed';
  const written = isForAll ? SCENARIOS.flatMap(([each]) => listFormats(each)) : formats;
  const others = written.map((format) => FORMATS[format]);
  const revisions = new Set([...RELEASES, ...(isThorough ? others : [])]);
  const writers = [...revisions].filter((revision) =>
    formats.some((format) => supports(revision, format)),
  );
  return writers.filter((_, index) => isThorough || index === 0 || index === writers.length - 1);
}

describe('current nodes open the directories of', { concurrency: 3, skip: missingHistory }, () => {
  for (const [scenario, title, check] of missingHistory ? [] : SCENARIOS) {
    for (const revision of listWriters(scenario))
      it(`${revision}, ${title}`, (t) => check(t, revision));
  }
});
