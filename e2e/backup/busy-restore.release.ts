/** The main procedure of docs/operate/backups.md. `procedures.release.ts` has the others. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { BusyApplication, FIXED, replaceSurvivor } from '../../harness/backup/busy-application.ts';
import { assertRejected, backUp, newBackupPath, runRestore } from '../../harness/backup/support.ts';
import { health } from '../../harness/support/http/client.ts';
import { waitFor } from '../../harness/support/wait.ts';

it('a restore undoes a trim and loses no job, while workers and a read replica keep running', async (t) => {
  const application = await BusyApplication.start(t, FIXED);
  const { members, reader, client } = application;
  const path = newBackupPath(t);
  await application.startSlowJob();
  const saved = [...application.jobs];
  const { length } = await application.withBacklog(() => backUp(t, members, path));
  await application.startSlowJob();
  await application.work();
  await client.trim(length);
  await waitFor('the read replica to trim', async () => (await health(reader)).start === length);

  await application.loseMembers();
  await runRestore(t, path, ...members.map(({ directory }) => directory));
  await application.startMembers();
  await assertRejected(
    t,
    members,
    path,
    1,
    /After a restore, a backup always needs a new directory/,
  );
  await replaceSurvivor(reader);
  await application.accountFor(saved);
  assert(application.resets.includes('other-log'));
});
