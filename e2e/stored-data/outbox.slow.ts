/** The current `Outbox` opens the tables in the fixtures, and appends each row exactly once. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { OutboxRig, sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../harness/support/postgres.ts';
import type { Outbox } from '../../src/postgres.ts';
import { loadDatabase } from './database.ts';
import { FIXTURES, openFixture } from './fixtures.ts';
import { ESCAPED, MAX_MESSAGE_BYTES, RELAYED, TOO_LARGE } from './outbox.ts';

async function countUnsent(outbox: Outbox) {
  const { due, scheduled, failed } = await outbox.status();
  return { due, scheduled, failed };
}

/** The rig has migrated the tables, whose rows are as old as when the fixture was written. */
async function openOutbox(t: TestContext, serverUrl: string, commit: string) {
  const { root, ageMs } = openFixture(t, 'outbox', commit);
  const log = { env: { MAX_MESSAGE_BYTES, DATA_DIR: join(root, 'master') } };
  const url = await loadDatabase(serverUrl, root);
  const rig = await OutboxRig.start(t, url, { table: 'outbox', log });
  const shift =
    'UPDATE outbox SET run_at = run_at + $1::interval, sent_at = sent_at + $1::interval';
  await rig.pool.query(shift, [`${ageMs / 1000} seconds`]);
  return { rig, backup: join(root, 'backup') };
}

describe('the current outbox', { skip: skipWithoutPostgres }, () => {
  const postgres = sharePostgres();

  for (const commit of FIXTURES.outbox) {
    it(`appends each row of ${commit} once, in order, with its tags and when it is due`, async (t) => {
      const { rig } = await openOutbox(t, postgres.url, commit);
      // All these tests use the same table name.
      const earlierWarnings = rig.warnings;
      assert.deepEqual(await countUnsent(rig.outbox), { due: 5, scheduled: 1, failed: 1 });
      assert.deepEqual(await rig.relayAll(['new']), [...RELAYED, 'new']);
      const tagged = [];
      for await (const { message, tags = [] } of rig.log.readAll())
        if (tags.length > 0) tagged.push([message, ...tags]);
      assert.deepEqual(tagged, [
        [ESCAPED, 'größe:1'],
        ['batch 1', 'a', 'b'],
        ['batch 2', 'c'],
      ]);

      await rig.pool.query(`UPDATE ${rig.table} SET run_at = run_at - interval '1 hour'`);
      assert.deepEqual(await rig.relayAll(), [...RELAYED, 'new', 'scheduled']);
      assert.deepEqual(await countUnsent(rig.outbox), { due: 0, scheduled: 0, failed: 1 });
      assert.deepEqual([rig.errors, rig.warnings], [[], earlierWarnings]);
    });

    it(`replaces and cancels the named rows of ${commit}, unless they are claimed`, async (t) => {
      const { rig } = await openOutbox(t, postgres.url, commit);
      await rig.add('replaced', { name: ESCAPED });
      assert.equal(await rig.outbox.cancel(rig.pool, 'reminder'), true);
      assert.equal(await rig.outbox.cancel(rig.pool, 'claimed'), false);
      assert.deepEqual(await rig.relayAll(), RELAYED.with(-1, 'replaced'));
      assert.deepEqual(await countUnsent(rig.outbox), { due: 0, scheduled: 0, failed: 1 });
    });

    it(`sends the lost rows of ${commit} again after a restore, and retries its failed row`, async (t) => {
      const { rig, backup } = await openOutbox(t, postgres.url, commit);
      await rig.restore(backup);
      assert.deepEqual(await rig.relayAll(), RELAYED);
      // The restored log has the default `MAX_MESSAGE_BYTES`.
      await rig.pool.query(`UPDATE ${rig.table} SET waiting = true WHERE error IS NOT NULL`);
      assert.deepEqual(await rig.relayAll(), [...RELAYED, TOO_LARGE]);
    });
  }
});
