/** The relay's row after tools have emptied, dumped or loaded the tables. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { textOf } from '../../harness/manual/pages.ts';
import { OutboxRig, sharePostgres } from '../../harness/support/outbox.ts';
import { runTool, skipWithoutPostgres } from '../../harness/support/postgres.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { Outbox, type Queryable } from '../../src/postgres.ts';

const emptyTables = (rig: OutboxRig) =>
  rig.pool.query(`TRUNCATE ${rig.table}, ${rig.relayTable} RESTART IDENTITY`);

/** Adds a row that a relay has claimed, and not appended. */
async function addClaimed(rig: OutboxRig, message: string): Promise<void> {
  await rig.add(message);
  await rig.pool.query(`UPDATE ${rig.relayTable} SET last_turn = last_turn + 1;
    UPDATE ${rig.table} SET waiting = false, turn = (SELECT last_turn FROM ${rig.relayTable}) WHERE waiting`);
}

describe("the relay's row", { skip: skipWithoutPostgres, concurrency: 2 }, () => {
  const postgres = sharePostgres();

  /** Dumps the tables, and drops them. Returns a function that loads the dump. */
  async function dumpAndDrop(rig: OutboxRig, ...flags: string[]) {
    const dump = await runTool('pg_dump', [...flags, `--table=${rig.table}*`, postgres.url]);
    await rig.pool.query(`DROP TABLE ${rig.table}, ${rig.relayTable}`);
    return (...options: string[]) =>
      runTool('psql', ['-X', '--file=-', ...options, postgres.url], dump);
  }

  test('is rebuilt by a running relay, without a warning, after all tables are emptied', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    rig.startRelay();
    await rig.add('a');
    await rig.drain();
    await emptyTables(rig);
    await rig.add('b');
    await waitFor('the row', async () => rig.errors.length > 0 || (await rig.read()).length > 1);
    assert.deepEqual([await rig.read(), rig.errors, rig.warnings], [['a', 'b'], [], []]);
  });

  test('is rebuilt by concurrent migrations after a schema-only dump', async (t) => {
    const pool = { options: '-c default_transaction_isolation=serializable' };
    const rig = await OutboxRig.start(t, postgres.url, { pool });
    await (await dumpAndDrop(rig, '--schema-only'))();
    await rig.add('a');
    await assert.rejects(rig.outbox.status(), /has no row; call migrate\(\)/);
    await Promise.all(range(1, 8).map(() => rig.outbox.migrate()));
    assert.equal((await rig.outbox.status()).due, 1);
  });

  for (const lock of ['LOCK outbox', 'REINDEX TABLE outbox']) {
    test(`is left to a relay by migrate during ${lock}`, async (t) => {
      const rig = await OutboxRig.start(t, postgres.url);
      const tx = await rig.begin(`; ${lock.replace('outbox', rig.table)}`);
      const pool = rig.openPool({ options: '-c statement_timeout=30s' });
      await assert.doesNotReject(new Outbox(pool, rig.log, { table: rig.table }).migrate());
      await tx.query('COMMIT');
    });
  }

  for (const readable of ['outbox_relay', 'outbox, outbox_relay']) {
    test(`is left as it is, like the transaction, by migrate for a role that may only read ${readable}`, async (t) => {
      const rig = await OutboxRig.start(t, postgres.url);
      const role = `${rig.table}_reader`;
      const tx = await rig.begin(`; CREATE ROLE ${role};
        GRANT SELECT ON ${readable.replaceAll('outbox', rig.table)} TO ${role};
        SET LOCAL ROLE ${role}; SET LOCAL lock_timeout = '7s'`);
      await new Outbox(tx, rig.log, { table: rig.table }).migrate();
      assert.deepEqual((await tx.query('SHOW lock_timeout')).rows, [{ lock_timeout: '7s' }]);
      await tx.query('ROLLBACK');
    });
  }

  for (const by of ['migrate', 'a running relay']) {
    test(`is rebuilt by ${by} after a data-only dump, which repeats no trimmed row`, async (t) => {
      const rig = await OutboxRig.start(t, postgres.url);
      await rig.relayAll(['trimmed', 'sent']);
      await rig.log.trim(2);
      await addClaimed(rig, 'claimed');
      await rig.add('waiting');
      const load = await dumpAndDrop(rig, '--data-only');
      await rig.outbox.migrate();
      if (by === 'migrate') {
        await load();
        await rig.outbox.migrate();
        assert.equal((await rig.outbox.status()).due, 2);
      } else {
        rig.startRelay();
        await rig.drain();
        await load();
        assert.match(await waitFor('the warning', () => rig.warnings[0]), /has been rebuilt/);
      }
      assert.deepEqual(await rig.relayAll(['new']), ['sent', 'claimed', 'waiting', 'new']);
    });
  }

  for (const [damage, progress] of [
    ['done_turn is beyond last_turn', 'done_turn = 500'],
    ['it is ahead of the rows', 'done_turn = 500, last_turn = 500'],
  ]) {
    test(`loses no claimed row if ${damage}`, async (t) => {
      const rig = await OutboxRig.start(t, postgres.url);
      await rig.relayAll(['sent']);
      await addClaimed(rig, 'claimed');
      await rig.pool.query(`UPDATE ${rig.relayTable} SET ${progress}`);
      assert.deepEqual(await rig.relayAll(['new']), ['sent', 'claimed', 'new']);
    });
  }

  test('still shows a restore once it is rebuilt, and no row of an unrelated log is repeated', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.relayAll(['unrelated']);
    await rig.replaceLog();
    await rig.relayAll(['a']);
    const backup = await rig.backUp();
    await rig.relayAll(['lost']);
    await rig.pool.query(`DELETE FROM ${rig.relayTable}`);
    await rig.restore(backup);
    assert.deepEqual(await rig.relayAll(['new']), ['a', 'lost', 'new']);
  });

  test('repeats no trimmed row of a log that it has forgotten', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.relayAll(['trimmed']);
    await rig.log.trim(2);
    const backup = await rig.backUp();
    await rig.restore(backup);
    await rig.relayAll(['lost']);
    await rig.pool.query(`DELETE FROM ${rig.relayTable}`);
    await rig.restore(backup);
    assert.deepEqual(await rig.relayAll(), ['lost']);
  });

  test('need not be in a data-only dump, which then loads without an error', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.relayAll(['sent']);
    await rig.add('waiting');
    const load = await dumpAndDrop(rig, '--data-only', `--exclude-table-data=${rig.relayTable}`);
    await rig.outbox.migrate();
    await load('--single-transaction', '--set=ON_ERROR_STOP=1');
    assert.deepEqual(await rig.relayAll(), ['sent', 'waiting']);
  });

  test('takes no late receipt for a new row that has the turn of a truncated one', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('truncated');
    const relay = rig.freezeAppends();
    await relay.frozen;
    await emptyTables(rig);
    await rig.relayAll();
    await addClaimed(rig, 'new');
    await relay.thaw();
    assert.deepEqual(await rig.drain(), ['truncated', 'new']);
  });

  test('gives no turn twice if it becomes outdated between a poll and the claim', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.relayAll();
    await rig.add('new');
    const loadDump = `INSERT INTO ${rig.table} (id, body, run_at, waiting, turn)
      VALUES (0, '{"messages":["loaded"]}', 'epoch', false, 1) ON CONFLICT DO NOTHING`;
    const query: Queryable['query'] = async (text, values) => {
      const result = await rig.pool.query(text, values);
      await rig.pool.query(loadDump);
      return result;
    };
    rig.startRelay({ pool: { query } });
    assert.deepEqual(await rig.drain(), ['loaded', 'new']);
    assert.equal(await rig.countRows('seq = 2'), 1);
  });

  test('is reported as hidden under row-level security, and no error advises a drop', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('pending');
    await rig.pool.query(`CREATE ROLE restricted; GRANT ALL ON ${rig.table}, ${rig.relayTable} TO restricted;
      ALTER TABLE ${rig.table} ENABLE ROW LEVEL SECURITY; ALTER TABLE ${rig.relayTable} ENABLE ROW LEVEL SECURITY`);
    const pool = rig.openPool({ options: '-c role=restricted' });
    const outbox = new Outbox(pool, rig.log, { table: rig.table });
    const advice = /^(?!.*drop).*row-level security/i;
    await assert.rejects(outbox.migrate(), advice);
    await assert.rejects(outbox.status(), advice);
    rig.startRelay({ pool });
    assert.match((await waitFor('an error', () => rig.errors[0])).error.message, advice);
    assert.deepEqual(await rig.relayAll(), ['pending']);
  });

  test('the steps for earlier data find and resend a row that 0.6.0 has skipped', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url, { table: 'outbox' });
    await rig.relayAll(['a', '\ud800', 'b']);
    await rig.pool.query(
      `INSERT INTO outbox (body, run_at, waiting, turn) VALUES ('{"messages":["skipped"]}', now(), false, 2)`,
    );
    await addClaimed(rig, 'claimed');
    const [find = '', resend = ''] =
      textOf('docs/operate/earlier-data.md').match(/(SELECT|UPDATE) .*outbox_relay\);/g) ?? [];
    assert.deepEqual(
      (await rig.pool.query(find)).rows.map(({ body }) => body),
      ['{"messages":["skipped"]}'],
    );
    await rig.pool.query(resend);
    assert.deepEqual(await rig.relayAll(), ['a', 'b', 'claimed', 'skipped']);
  });
});
