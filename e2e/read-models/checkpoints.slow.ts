/** The table of checkpoints, and a log that no longer continues a checkpoint. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { removeMark } from '../../harness/backup/support.ts';
import { createTokensFile } from '../../harness/sdk/client/named-tokens.ts';
import { sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../harness/support/postgres.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ReadModel } from '../../src/postgres.ts';
import { startRig } from './rig.ts';

type Rig = Awaited<ReturnType<typeof startRig>>;

async function applyAll(rig: Rig, ...numbers: number[]): Promise<number[]> {
  await rig.append(...numbers);
  return rig.catchUp().finally(rig.follow());
}

async function assertBlocked(rig: Rig, reason: string, message: RegExp, model = rig.model) {
  const before = await rig.list();
  await assert.rejects(model.status(), { reason, message });
  await assert.rejects(model.caughtUp(), { reason, message });
  rig.errors.length = 0;
  const stop = rig.follow({ model });
  assert.equal((await rig.awaitError()).reason, reason);
  await stop();
  assert.deepEqual(await rig.list(), before);
}

describe('the checkpoint of a read model', { skip: skipWithoutPostgres, concurrency: 2 }, () => {
  const postgres = sharePostgres();

  test("reports a restore and clears nothing, until the manual's statement starts a rebuild", async (t) => {
    const rig = await startRig(t, postgres.url);
    await rig.append(1);
    const backup = await rig.base.backUp();
    await applyAll(rig, 2);
    await rig.base.restore(backup);
    await assertBlocked(rig, 'log-replaced', /restored or replaced.*new name/);
    await rig.append(3, 4);
    await assertBlocked(rig, 'log-replaced', /restored or replaced/);
    rig.follow();
    const [statement = ''] =
      /^BEGIN;.*/m.exec(readFileSync('docs/reference/read-models.md', 'utf8')) ?? [];
    await rig.pool.query(
      statement
        .replace('read_models', rig.table)
        .replace('balances-v1', rig.settings.name)
        .replace('balances', rig.applied),
    );
    assert.deepEqual(await rig.catchUp(), [1, 3, 4]);
  });

  test('reports an empty log in place of its own', async (t) => {
    const rig = await startRig(t, postgres.url);
    await applyAll(rig, 1);
    await rig.base.replaceLog();
    await assertBlocked(rig, 'log-replaced', /restored or replaced/);
  });

  test('reports an older copy of the log, which has the same id', async (t) => {
    const rig = await startRig(t, postgres.url);
    await rig.append(1);
    const copy = removeMark(await rig.base.backUp());
    await applyAll(rig, 2);
    await rig.base.replaceLog({ env: { DATA_DIR: copy } });
    await assertBlocked(rig, 'log-replaced', /restored or replaced/);
    await rig.append(3, 4);
    await assertBlocked(rig, 'log-replaced', /restored or replaced/);
  });

  test('continues after three failovers without a follower, and a trim up to it', async (t) => {
    const rig = await startRig(t, postgres.url, {
      log: { nodes: 3, env: createTokensFile(t).env },
    });
    await applyAll(rig, 1);
    for (const n of [2, 3, 4]) {
      await rig.base.server.master();
      await rig.log.handOver();
      await rig.append(n);
    }
    // It needs no read without its filter.
    const model = new ReadModel(
      rig.pool,
      rig.base.connect(rig.base.server.urls, 'counter'),
      rig.settings,
    );
    assert.equal((await model.status()).nextSeq, 2);
    await rig.log.trim(2);
    rig.follow({ model });
    assert.deepEqual(await rig.catchUp(model), [1, 2, 3, 4]);
  });

  test('reports a trim past it, whose gap only a new name with from accepts', async (t) => {
    const rig = await startRig(t, postgres.url);
    await applyAll(rig, 1);
    await rig.append(2, 3);
    await rig.log.trim(3);
    await assertBlocked(rig, 'trimmed', /needs seq 2.*from: 3/, rig.open({ from: 3 }));
    await assertBlocked(rig, 'trimmed', /needs seq 1/, rig.open({ name: 'v2' }));
    const model = rig.open({ name: 'v3', from: 3 });
    rig.follow({ model });
    assert.deepEqual(await rig.catchUp(model), [1, 3]);
  });

  test('advances past other messages, so that their trim does no harm', async (t) => {
    const rig = await startRig(t, postgres.url);
    await rig.log.append(['a', 'b']);
    const stop = rig.follow();
    await waitFor(
      'the checkpoint',
      async () => (await rig.pool.query(`SELECT FROM ${rig.table} WHERE seq = 2`)).rowCount === 1,
    );
    await stop();
    await rig.log.trim(3);
    assert.deepEqual(await applyAll(rig, 1), [1]);
  });

  test('reports a changed filter, but accepts another form of the same', async (t) => {
    const rig = await startRig(t, postgres.url);
    await applyAll(rig, 1);
    await assertBlocked(
      rig,
      'filter-changed',
      /'of:counts', not 'counted'.*new name/,
      rig.open({ tags: ['counted'] }),
    );
    assert.deepEqual(await rig.catchUp(rig.open({ tags: [['of:counts'], ['of:counts']] })), [1]);
  });

  test('resumes from a table and a row of format 1, and rejects a newer format', async (t) => {
    const rig = await startRig(t, postgres.url);
    await rig.append(1, 2);
    const { position } = await rig.log.read();
    await rig.pool.query(String.raw`DROP TABLE ${rig.table};
      CREATE TABLE ${rig.table} (name text PRIMARY KEY, format integer NOT NULL, filter text NOT NULL,
        seq bigint NOT NULL, position text NOT NULL);
      INSERT INTO ${rig.table} VALUES ('caf\u00e9', 1, 'a,b of:counts', 1, '${position}')`);
    const model = rig.open({ name: 'café', tags: [['of:counts'], ['b', 'a']] });
    rig.follow({ model });
    assert.deepEqual(await rig.catchUp(model), [2]);
    await rig.pool.query(`UPDATE ${rig.table} SET format = 2`);
    await assert.rejects(model.migrate(), /has format 2.*upgrade replicated-log/);
  });

  test('gives advice for a missing or foreign table, and migrates concurrently', async (t) => {
    const rig = await startRig(t, postgres.url);
    await assert.rejects(rig.open({ table: rig.applied }).migrate(), /check the option table/);
    const table = `new"$q$.it's $1`;
    await assert.rejects(rig.open({ table }).status(), /call migrate\(\)/);
    await Promise.all(Array.from({ length: 8 }, () => rig.open({ table }).migrate()));
    assert.equal((await rig.open({ table }).status()).nextSeq, null);
  });
});
