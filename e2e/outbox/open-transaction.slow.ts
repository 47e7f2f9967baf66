/** A relay whose pool has a connection with an open transaction. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { OutboxRig, sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../harness/support/postgres.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('a relay', { skip: skipWithoutPostgres, concurrency: 3 }, () => {
  const postgres = sharePostgres();

  test('ends a transaction whose ROLLBACK has timed out, and appends only committed rows', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const migration = await rig.begin();
    await migration.query('SELECT pg_advisory_xact_lock(1)');
    const pool = rig.openPool({ query_timeout: 1500 });
    const tx = await pool.connect();
    await tx.query('BEGIN');
    await rig.add('rolled back', {}, tx);
    await assert.rejects(tx.query('SELECT pg_advisory_xact_lock(1)'), /Query read timeout/);
    await assert.rejects(tx.query('ROLLBACK'), /Query read timeout/);
    tx.release();
    await migration.query('COMMIT');
    rig.startRelay({ pool });
    await rig.add('committed');
    assert.deepEqual(await rig.drain(), ['committed']);
    assert.match(rig.errors.map(({ error }) => error).join(), /inside a transaction/);
  });

  test('only warns of an open transaction if no ROLLBACK can have timed out', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const tx = await rig.begin();
    await rig.add('a', {}, tx);
    rig.startRelay({ pool: tx });
    await waitFor('a warning', () => /inside a transaction/.test(rig.warnings.join()));
    await tx.query('COMMIT');
    assert.deepEqual([await rig.drain(), rig.warnings.length], [['a'], 1]);
  });

  test('does not mistake a wait for a table for an open transaction', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url, { pool: { query_timeout: 30_000 } });
    await rig.add('a');
    const migration = await rig.begin();
    await migration.query(`LOCK ${rig.table}`);
    rig.startRelay();
    await waitFor('the poll', async () => (await rig.countLockWaits()) > 0);
    await migration.query('SELECT pg_sleep(1.1); COMMIT');
    assert.deepEqual([await rig.drain(), rig.errors, rig.warnings], [['a'], [], []]);
  });
});
