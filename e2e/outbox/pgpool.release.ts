/** The outbox and read models behind Debian's Pgpool-II, which balances reads to a replica that lags. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { describe, type TestContext, test } from 'node:test';
import { type Library, openPool } from '../../harness/sdk/postgres/orm-app/library.ts';
import { setUpReadModel } from '../../harness/sdk/postgres/read-model-rig.ts';
import { OutboxRig, sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPgpool, startPgpool } from '../../harness/support/pgpool.ts';
import { startReplica } from '../../harness/support/postgres.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { Outbox } from '../../src/postgres.ts';
import { startLog } from '../../src/testing.ts';

describe('an outbox behind Pgpool-II', { skip: skipWithoutPgpool }, () => {
  const postgres = sharePostgres();

  for (const lag of ['50ms', '1h']) {
    test(`appends 300 rows once and in order, also after a restore, with a lag of ${lag}`, async (t) => {
      const rig = await OutboxRig.start(t, postgres.url);
      const replica = await startReplica(t, postgres.url, lag);
      const connectionString = await startPgpool(t, postgres.url, replica.url);
      const pool = rig.openPool({ connectionString, max: 4 });
      const { rows } = await pool.query("SELECT current_setting('port')::int AS port");
      assert.deepEqual(rows, [{ port: replica.port }]);

      await rig.pool.query(`DELETE FROM ${rig.relayTable}`);
      const copies = range(1, 2).map(() => new Outbox(pool, rig.log, { table: rig.table }));
      for (const outbox of copies) {
        await outbox.migrate();
        rig.startRelay({ outbox });
      }
      await rig.add('cancelled', { name: 'a', runAt: new Date(8.64e15) }, pool);
      assert.equal(await rig.outbox.cancel(pool, 'a'), true);
      const messages = range(1, 300).map(String);
      let backup = '';
      for (const [index, message] of messages.entries()) {
        await copies[index % 2]?.add(pool, { message });
        if (index % 10 === 0) await rig.drain();
        if (index === 100) backup = await rig.backUp();
      }
      assert.deepEqual([await rig.drain(), rig.errors], [messages, []]);
      await rig.restore(backup, '--log-id', 'other');
      assert.deepEqual(await rig.drain(), messages);
    });
  }
});

describe('a read model behind Pgpool-II', { skip: skipWithoutPgpool }, () => {
  const postgres = sharePostgres();

  async function setUp(t: TestContext, lag: string) {
    const replica = await startReplica(t, postgres.url, lag);
    const pool = openPool(await startPgpool(t, postgres.url, replica.url));
    const transact: Library['transact'] = async (work) => {
      const tx = await pool.connect();
      try {
        await tx.query('BEGIN');
        await work(tx);
        await tx.query('COMMIT');
        tx.release();
      } catch (error) {
        tx.release(true);
        throw error;
      }
    };
    const { rows } = await pool.query("SELECT current_setting('port')::int AS port");
    assert.deepEqual(rows, [{ port: replica.port }]);
    const server = await startLog();
    t.after(() => server.stop());
    return setUpReadModel(t, { pool, transact, close: () => pool.end() }, server.client);
  }

  for (const lag of ['50ms', '1h'])
    test(`two followers apply 100 events once and in order, with a lag of ${lag}`, async (t) => {
      const { model, append, project, caughtUp, listApplied, errors } = await setUp(t, lag);
      project();
      project();
      const seqs: number[] = [];
      while (seqs.length < 100) {
        seqs.push(...(await append(10)));
        await caughtUp();
        assert.deepEqual(await listApplied(), seqs);
      }
      assert.deepEqual([await model.status(), errors], [{ nextSeq: null, lagMs: 0 }, []]);
    });

  test("a handler's plain SELECT reads from the primary", async (t) => {
    const { append, project, caughtUp } = await setUp(t, '1h');
    const ports: unknown[] = [];
    await append(1);
    project(async (tx) =>
      ports.push(...(await tx.query("SELECT current_setting('port') AS port", [])).rows),
    );
    await caughtUp();
    assert.deepEqual(ports, [{ port: new URL(postgres.url).port }]);
  });

  test('project rolls back a failed event, and applies it once', async (t) => {
    const { append, project, insert, caughtUp, listApplied, errors } = await setUp(t, '1h');
    const seqs = await append(3);
    project(async (tx, seq) => {
      await insert(tx, seq);
      if (seq === seqs[1] && errors.length === 0) throw new Error('injected');
    });
    await caughtUp();
    assert.deepEqual(await listApplied(), seqs);
  });

  test('another copy continues when a handler hangs', async (t) => {
    const { append, project, insert, caughtUp, listApplied } = await setUp(t, '1h');
    const seqs = await append(2);
    const resumed = new AbortController();
    const apply = t.mock.fn(insert);
    apply.mock.mockImplementationOnce(() => once(resumed.signal, 'abort'));
    project(apply, { handlerTimeoutMs: 500 });
    await waitFor('the handler', () => apply.mock.callCount() > 0);
    project();
    await caughtUp().finally(() => resumed.abort());
    assert.deepEqual(await listApplied(), seqs);
  });
});
