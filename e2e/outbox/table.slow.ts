/** The outbox's tables: migrations, names, encodings, the format, and the plans for large tables. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import pg from 'pg';
import { isInDepth } from '../../harness/support/depth.ts';
import { OutboxRig, sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../harness/support/postgres.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { nameTables } from '../../src/lib/sdk/postgres/table.ts';
import { Outbox, type Queryable } from '../../src/postgres.ts';

const STRINGS = ['', '\0', "'; --", '\\u0000', '$1 ?', 'Київ 😀 \u2028\uffff\x7f\x80'];

interface Plan {
  readonly 'Shared Hit Blocks': number;
  readonly 'Shared Read Blocks': number;
}

describe('the tables of an outbox', { skip: skipWithoutPostgres, concurrency: 2 }, () => {
  const postgres = sharePostgres();

  test('concurrent migrations succeed, and a later one changes nothing', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    for (const round of range(1, 5)) {
      const outbox = new Outbox(rig.pool, rig.log, { table: `concurrent_${round}` });
      await Promise.all(range(1, 8).map(() => outbox.migrate()));
      await outbox.add(rig.pool, { message: 'a' });
      await rig.pool.query(outbox.sql);
      assert.equal((await outbox.status()).due, 1);
    }
  });

  test('concurrent migrations of two outboxes create their schema', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    for (const round of range(1, 5)) {
      const tables = range(1, 8).map((index) => `schema_${round}.outbox_${index % 2}`);
      await Promise.all(tables.map((table) => new Outbox(rig.pool, rig.log, { table }).migrate()));
      const { rows } = await rig.pool.query(
        `SELECT FROM pg_tables WHERE schemaname = 'schema_${round}'`,
      );
      assert.equal(rows.length, 4);
    }
  });

  test('a migration needs no right to create a schema that exists', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.pool.query('CREATE ROLE app; CREATE SCHEMA own AUTHORIZATION app');
    const outbox = new Outbox(rig.openPool({ options: '-c role=app' }), rig.log, {
      table: 'own.outbox',
    });
    await outbox.migrate();
    assert.equal((await outbox.status()).due, 0);
  });

  test('a migration recreates a dropped table', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.relayAll(['a']);
    await rig.pool.query(`DROP TABLE ${rig.table}`);
    await rig.outbox.migrate();
    assert.deepEqual(await rig.relayAll(['b']), ['a', 'b']);
  });

  test("a migration rejects the application's own table of that name", async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.pool.query('CREATE TABLE taken (id int)');
    const outbox = new Outbox(rig.pool, rig.log, { table: 'taken' });
    await assert.rejects(outbox.migrate(), /"taken" exists, but is not an outbox/);
  });

  test('any table name works, also two that differ only in their 63rd byte', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.pool.query('CREATE SCHEMA "My Jobs"');
    const long = 'я'.repeat(31);
    const tables = [
      'My Jobs.order',
      `a"; '\\ $q$ $q1$ % $1`,
      `${long}a`,
      `${long}b`,
      'relay',
      'due',
      'lease',
      'batch',
      'progress',
      'sent',
      'result',
      'newest',
      `new "'$q$.$q1$`,
    ];
    for (const table of tables) {
      const outbox = new Outbox(rig.pool, rig.log, { table });
      await outbox.migrate();
      const { relay } = nameTables(table);
      await rig.pool.query(`UPDATE ${relay} SET done_turn = 1`);
      await outbox.add(rig.pool, { message: table }, { name: 'a' });
      const controller = new AbortController();
      const ended = outbox.relay({ signal: controller.signal });
      const drained = waitFor(table, async () => (await outbox.status()).due === 0);
      await drained.finally(() => controller.abort());
      await ended;
    }
    assert.deepEqual(await rig.read(), tables);
  });

  test('any string survives a LATIN1 database and custom type parsers', async (t) => {
    const admin = new pg.Client(postgres.url);
    await admin.connect();
    const create = "CREATE DATABASE latin ENCODING 'LATIN1' LOCALE 'C' TEMPLATE template0";
    await admin.query(create).finally(() => admin.end());
    const getTypeParser = (oid: number) => (oid === pg.types.builtins.TEXT ? String : Symbol);
    const pool = { types: { getTypeParser } as pg.CustomTypesConfig };
    const rig = await OutboxRig.start(t, postgres.url.replace(/postgres$/, 'latin'), { pool });
    for (const message of STRINGS)
      await rig.outbox.add(rig.pool, { message, tags: ['місто:😀'] }, { name: `${message}\ud800` });
    await rig.add('cancelled', { name: '\uffff'.repeat(255) });
    assert.equal(await rig.outbox.cancel(rig.pool, '\uffff'.repeat(255)), true);
    await rig.relayAll();
    assert.deepEqual((await rig.log.read({ tags: ['місто:😀'] })).messages, STRINGS);
  });

  test('a missing table gives advice, and a relay waits for it', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.pool.query(`DROP TABLE ${rig.table}, ${rig.relayTable}`);
    const advice = /does not exist; call migrate\(\)/;
    await assert.rejects(rig.add('a'), { code: '42P01', message: advice });
    rig.startRelay();
    assert.match((await waitFor('an error', () => rig.errors[0])).error.message, advice);
    await rig.outbox.migrate();
    await rig.add('b');
    assert.deepEqual(await rig.drain(), ['b']);
  });

  test('a newer format is rejected, and a relay leaves its rows alone', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('a');
    await rig.pool.query(`UPDATE ${rig.relayTable} SET format = 2`);
    const advice = /has format 2.*upgrade/;
    await assert.rejects(rig.outbox.migrate(), advice);
    await assert.rejects(rig.outbox.status(), advice);
    rig.startRelay();
    assert.match((await waitFor('an error', () => rig.errors[0])).error.message, advice);
    assert.equal(await rig.countRows('waiting'), 1);
  });

  test('status has the age of the oldest due row, also while it is claimed', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('a');
    await rig.pool.query(`UPDATE ${rig.table} SET run_at = now() - interval '1 hour'`);
    assert.equal(Math.floor((await rig.outbox.status()).oldestDueMs / 3_600_000), 1);
    await rig.freezeAppends().frozen;
    assert.equal(Math.floor((await rig.outbox.status()).oldestDueMs / 3_600_000), 1);
  });

  for (const statistics of isInDepth ? ['none', 'stale', 'fresh'] : ['stale']) {
    test(`no statement scans 200,000 scheduled or sent rows (statistics: ${statistics})`, async (t) => {
      const rig = await OutboxRig.start(t, postgres.url);
      await rig.pool.query(`ALTER TABLE ${rig.table} SET (autovacuum_enabled = false)`);
      await rig.relayAll(['first']);
      if (statistics === 'stale') await rig.pool.query(`VACUUM ANALYZE ${rig.table}`);
      await rig.pool.query(`
        INSERT INTO ${rig.table} (body, run_at, name)
          SELECT '{}', now() + interval '1 day', n FROM generate_series(1, 200000) n;
        INSERT INTO ${rig.table} (body, run_at, waiting, turn, log_id, seq, sent_at)
          SELECT '{}', now(), false, n, 'log', n, now() FROM generate_series(2, 200000) n;
        UPDATE ${rig.relayTable} SET done_turn = 200000, last_turn = 200000;
        UPDATE ${rig.table} SET sent_at = now() - interval '8 days' WHERE turn = 1`);
      if (statistics === 'fresh') await rig.pool.query(`ANALYZE ${rig.table}`);

      const blocks = new Map<string, number>();
      const query: Queryable['query'] = async (text, values) => {
        const tx = await rig.pool.connect();
        await tx.query('BEGIN');
        const { rows } = await tx.query(`EXPLAIN (ANALYZE, BUFFERS, FORMAT JSON) ${text}`, values);
        await tx.query('ROLLBACK').finally(() => tx.release());
        const plan: Plan = rows[0]['QUERY PLAN'][0].Plan;
        const count = plan['Shared Hit Blocks'] + plan['Shared Read Blocks'];
        blocks.set(text, Math.max(count, blocks.get(text) ?? 0));
        return rig.pool.query(text, values);
      };
      await rig.add('second', { name: '7' }, { query });
      await rig.outbox.cancel({ query }, '8');
      const stop = rig.startRelay({ pool: { query } });
      assert.deepEqual(await rig.drain(), ['first', 'second']);
      await waitFor('the deletion', async () => (await rig.countRows('turn = 1')) === 0);
      await stop();
      assert.deepEqual(
        [...blocks].filter(([, count]) => count > 200),
        [],
      );
    });
  }
});
