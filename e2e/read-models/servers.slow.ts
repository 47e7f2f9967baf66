/** What the reference states about replicas and UNLOGGED tables. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  skipWithoutPostgres as skip,
  startPostgres,
  startReplica,
} from '../../harness/support/postgres.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ReadModel } from '../../src/postgres.ts';
import { startRig } from './rig.ts';

test("caughtUp waits for a replica only with that replica's pool", { skip }, async (t) => {
  const { url } = await startPostgres(t);
  const rig = await startRig(t, url);
  rig.base.pool.on('error', () => {});
  const replica = rig.base.openPool({
    connectionString: (await startReplica(t, url, '500ms')).url,
  });
  const countRows = async () => (await replica.query(`TABLE ${rig.applied}`)).rowCount;
  await replica.query('SELECT pg_wal_replay_pause()');
  await rig.append(1);
  rig.project();
  await rig.catchUp();
  assert.equal(await countRows(), 0);
  const onReplica = new ReadModel(replica, rig.log, rig.settings);
  assert.equal((await onReplica.status()).nextSeq, 1);
  await replica.query('SELECT pg_wal_replay_resume()');
  await rig.catchUp(onReplica);
  assert.equal(await countRows(), 1);
});

test('a crash empties an UNLOGGED table, and keeps the checkpoint', { skip }, async (t) => {
  const server = await startPostgres(t);
  const rig = await startRig(t, server.url);
  rig.base.pool.on('error', () => {});
  await rig.pool.query(`ALTER TABLE ${rig.applied} SET UNLOGGED`);
  await rig.append(1);
  rig.project();
  await rig.catchUp();
  await server.crash();
  await server.start();
  await rig.append(2);
  assert.deepEqual(await waitFor('Postgres', () => rig.catchUp().catch(() => null)), [2]);
});
