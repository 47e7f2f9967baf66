/** What a relay asks of the application's pool: the forms of results, and connections while tables are locked. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { QueryResult } from 'pg';
import { OutboxRig, sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../harness/support/postgres.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { type Driver, Outbox, type Queryable } from '../../src/postgres.ts';

type Convert = (result: QueryResult) => unknown;

const asTypeOrm: Convert = ({ command, rows, rowCount }) =>
  ['UPDATE', 'DELETE'].includes(command) ? [rows, rowCount] : rows;

const ACCEPTED: Record<string, Convert> = {
  "TypeORM's results": asTypeOrm,
  "TypeORM's results in { rows }": (result) => ({ rows: asTypeOrm(result) }),
};

const toArrayRows: Convert = ({ rows }) => ({ rows: rows.map(Object.values) });
const REJECTED: Record<string, Convert> = {
  'a count': ({ rowCount }) => rowCount,
  '[rows, metadata]': (result) => [result.rows, result],
  'an array for each row': toArrayRows,
};

function convertResults(rig: OutboxRig, convert: Convert) {
  const pool: Driver = { query: (text, values) => rig.pool.query(text, values).then(convert) };
  return { pool, outbox: new Outbox(pool, rig.log, { table: rig.table }) };
}

describe("the application's pool", { skip: skipWithoutPostgres, concurrency: 4 }, () => {
  const postgres = sharePostgres();

  test('keeps one of two connections free while the outbox is locked', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const pool = rig.openPool({ max: 2 });
    await rig.add('a');
    const tx = await rig.begin(`; LOCK ${rig.table}`);
    rig.startRelay({ pool });
    await waitFor('a timeout and a retry', () => rig.errors.length > 1);
    assert.match(`${rig.errors[1]?.error}`, /could not obtain lock/);
    await pool.query('SELECT');
    await tx.query('COMMIT');
    assert.deepEqual(await rig.drain(), ['a']);
  });

  test('is used again after two statements that never end', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const query: Queryable['query'] = (text, values) =>
      rig.errors.length < 2 ? new Promise(() => {}) : rig.pool.query(text, values);
    await rig.add('a');
    rig.startRelay({ pool: { query } });
    await waitFor('both timeouts', () => rig.errors.length > 1);
    assert.deepEqual(await rig.drain(), ['a']);
  });

  for (const lock of [
    'LOCK outbox',
    'LOCK outbox_relay IN SHARE MODE',
    'ALTER INDEX outbox_pkey SET TABLESPACE pg_default',
  ]) {
    test(`with a query_timeout leaves one waiting server process after ${lock}`, async (t) => {
      const rig = await OutboxRig.start(t, postgres.url);
      await rig.add('a');
      const tx = await rig.begin(`; ${lock.replace('outbox', rig.table)}`);
      const stop = rig.startRelay({ pool: rig.openPool({ query_timeout: 500 }) });
      await waitFor(
        'three retries',
        async () => rig.errors.length > 3 && (await rig.countLockWaits()) > 0,
      );
      await stop();
      assert.equal(await rig.countLockWaits(), 1);
      await tx.query('COMMIT');
    });
  }

  test("gets its connection back while a transaction locks the relay's row", async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    rig.startRelay();
    await rig.drain();
    const tx = await rig.begin(`; SELECT FROM ${rig.relayTable} FOR UPDATE`);
    await rig.add('a');
    await waitFor('a retry after the release of the lease', () => rig.errors.length > 1);
    assert((await rig.countLockWaits()) <= 1);
    await tx.query('COMMIT');
    assert.deepEqual(await rig.drain(), ['a']);
  });

  test('gets its connection back while a transaction locks an expired row', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.relayAll(['a']);
    await rig.pool.query(`UPDATE ${rig.table} SET sent_at = 'epoch'`);
    await rig.begin(`; SELECT FROM ${rig.table} FOR UPDATE`);
    rig.startRelay();
    assert.match(`${(await waitFor('an error', () => rig.errors[0])).error}`, /lock timeout/);
  });

  test('can lock both tables in the order of their names, without a deadlock', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const tx = await rig.begin(`; LOCK ${rig.table}`);
    rig.startRelay();
    await waitFor('a waiting poll', async () => (await rig.countLockWaits()) > 0);
    await assert.doesNotReject(tx.query(`LOCK ${rig.relayTable} NOWAIT; COMMIT`));
  });

  for (const [form, convert] of Object.entries(ACCEPTED)) {
    test(`may resolve with ${form}`, async (t) => {
      const rig = await OutboxRig.start(t, postgres.url);
      const { pool, outbox } = convertResults(rig, convert);
      await outbox.migrate();
      for (const name of ['cancelled', 'sent']) await outbox.add(pool, { message: name }, { name });
      assert.equal(await outbox.cancel(pool, 'cancelled'), true);
      assert.equal(await outbox.cancel(pool, 'cancelled'), false);
      rig.startRelay({ pool });
      assert.deepEqual([await rig.drain(), rig.errors], [['sent'], []]);
    });
  }

  test('may return an array for each row to cancel, which only counts them', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const { pool, outbox } = convertResults(rig, toArrayRows);
    await outbox.add(pool, { message: 'a' }, { name: 'a' });
    assert.equal(await outbox.cancel(pool, 'a'), true);
    assert.equal(await outbox.cancel(pool, 'a'), false);
  });

  for (const [form, convert] of Object.entries(REJECTED)) {
    test(`causes a TypeError wherever ${form} is read`, async (t) => {
      const rig = await OutboxRig.start(t, postgres.url);
      const { pool, outbox } = convertResults(rig, convert);
      const expected = /^TypeError: .*must resolve with \{ rows \} or an array of rows/;
      await outbox.add(pool, { message: 'a' }, { name: 'a' });
      await assert.rejects(outbox.migrate(), expected);
      await assert.rejects(outbox.status(), expected);
      if (convert !== toArrayRows) await assert.rejects(outbox.cancel(pool, 'a'), expected);
      rig.startRelay({ pool });
      assert.match(`${(await waitFor('an error', () => rig.errors[0])).error}`, expected);
    });
  }
});
