/** The procedures of docs/operate/backups.md, and the mistakes that it names, on a busy application. */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import {
  BusyApplication,
  ELECTED,
  FIXED,
  replaceSurvivor,
  waitUntilReady,
} from '../../harness/backup/busy-application.ts';
import { backUp, newBackupPath, runRestore } from '../../harness/backup/support.ts';
import { skip } from '../../harness/python/support.ts';
import { runCommand } from '../../harness/support/command.ts';
import { copyDirectory } from '../../harness/support/directory.ts';
import { health } from '../../harness/support/http/client.ts';
import type { Member } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

/**
 * Starts an application, backs it up twice, verifies the backup, and lets the application continue. Two
 * handlers stay in flight; the backup has the job of only the first.
 */
async function startBackedUp(t: TestContext, ids: readonly string[]) {
  const application = await BusyApplication.start(t, ids);
  const members = application.members as [Member, Member, Member];
  const path = newBackupPath(t);
  await backUp(t, members, path);
  await application.startSlowJob();
  const saved = [...application.jobs];
  await application.withBacklog(() => backUp(t, members, path, '--trim'));
  await runCommand(t, [], ['verify', path]).succeeded();
  await application.startSlowJob();
  await application.work();
  const restoreTo = async (nodes: Member[]) => {
    await application.loseMembers(nodes);
    return runRestore(t, path, ...nodes.map(({ directory }) => directory));
  };
  return { application, members, reader: application.reader, path, saved, restoreTo };
}

for (const [kind, ids] of Object.entries({ 'a fixed': FIXED, 'an elected': ELECTED })) {
  describe(`with ${kind} master, every job is accounted for`, { concurrency: 2 }, () => {
    it('after a restore on several machines, with a Python worker', { skip }, async (t) => {
      const { application, members, reader, path, saved } = await startBackedUp(t, ids);
      const worker = application.startPythonWorker();
      await application.withBacklog(() => waitFor('the Python worker', () => worker.output !== ''));
      await application.loseMembers();
      const { logId } = await runRestore(t, path, members[0].directory);
      await runRestore(t, path, members[1].directory, '--log-id', logId);
      copyDirectory(members[0].directory, members[2].directory);
      await application.startMembers();
      const before = worker.output;
      await application.withBacklog(() => waitFor('its next job', () => worker.output !== before));
      await replaceSurvivor(reader);
      assert.equal((await backUp(t, members, newBackupPath(t))).logId, logId);
      assert.equal(worker.child.exitCode, null, worker.errors);
      // A worker that keeps up may get every job, and `accountFor` waits for runs of the other worker.
      worker.child.kill();
      await application.accountFor(saved);
    });

    it('if an old member returns after a restore', async (t) => {
      const { application, members, reader, saved, restoreTo } = await startBackedUp(t, ids);
      await members[2].kill();
      await restoreTo(members.slice(0, 2));
      await application.startMembers(members.slice(0, 2));
      const restoredAt = application.jobs.length;
      await application.work();
      await members[2].start();
      await Promise.all([members[2], reader].map(replaceSurvivor));
      await application.accountFor([...saved, ...application.jobs.slice(restoredAt)]);
    });

    it('if the old master keeps running during a restore', async (t) => {
      const { application, members, reader, saved, restoreTo } = await startBackedUp(t, ids);
      const master = await application.cluster.master();
      const others = members.filter((member) => member !== master);
      const { logId } = await restoreTo(others);
      await Promise.all(others.map((member) => member.start()));
      await replaceSurvivor(master);
      await replaceSurvivor(reader);
      assert.equal((await health(master)).logId, logId);
      await application.accountFor(saved);
    });

    it('if only one member is restored, and the others stay ready', async (t) => {
      const { application, members, restoreTo } = await startBackedUp(t, ids);
      await restoreTo([members[2]]);
      await members[2].start();
      // It is then present during a recovery or an election.
      await members[0].restart();
      await waitUntilReady(members[0]);
      await replaceSurvivor(members[2]);
      for (const node of application.cluster.nodes)
        assert.deepEqual(node.process.events('log-mismatch'), []);
      await application.accountFor(application.jobs);
    });

    it("after a restore from a stopped node's directory", async (t) => {
      const application = await BusyApplication.start(t, ids);
      const master = await application.cluster.master();
      await application.startSlowJob();
      const saved = [...application.jobs];
      await application.withBacklog(() => master.kill());
      const path = newBackupPath(t);
      copyDirectory(master.directory, path);
      await application.loseMembers();
      await runRestore(t, path, ...application.members.map(({ directory }) => directory));
      await application.startMembers();
      await replaceSurvivor(application.reader);
      await application.accountFor(saved);
    });

    it('in production and in its test copy', async (t) => {
      const { application, path, saved } = await startBackedUp(t, ids);
      const copy = await BusyApplication.create(t, ids === FIXED ? ELECTED : FIXED);
      await runRestore(t, path, ...copy.members.map(({ directory }) => directory));
      await copy.startMembers();
      copy.startClients();
      await copy.accountFor(saved);
      await application.accountFor(application.jobs);
    });
  });
}

it('the surviving secondary of two nodes does not replace the restored log', async (t) => {
  const { application, members, reader, saved, restoreTo } = await startBackedUp(t, [
    'master',
    's1',
  ]);
  const { logId } = await restoreTo([members[0]]);
  await application.cluster.startRecovered();
  assert.equal((await health(members[0])).logId, logId);
  await Promise.all([members[1], reader].map(replaceSurvivor));
  await application.accountFor(saved);
});

it('a member rejoins from an older copy of its directory without disk.json', async (t) => {
  const application = await BusyApplication.start(t, ELECTED);
  const member = application.members[2] as Member;
  const path = newBackupPath(t);
  await member.kill();
  copyDirectory(member.directory, path);
  await application.startMembers([member]);
  await application.work();
  await application.loseMembers([member]);
  copyDirectory(path, member.directory);
  rmSync(join(member.directory, 'disk.json'));
  await application.startMembers([member]);
  await application.accountFor(application.jobs);
});
