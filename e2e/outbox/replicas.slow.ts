/** The outbox behind a pooler that sends reads to a replica, which never catches up. */
import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { OutboxRig, sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres, startReplica } from '../../harness/support/postgres.ts';
import { splitReads } from '../../harness/support/split-reads.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { Outbox } from '../../src/postgres.ts';

describe('an outbox with a stale replica', { skip: skipWithoutPostgres }, () => {
  const postgres = sharePostgres();

  async function start(t: TestContext) {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.add('first');
    const replica = rig.openPool({
      connectionString: (await startReplica(t, postgres.url, '1h')).url,
    });
    return { rig, replica, pool: splitReads(rig.pool, replica) };
  }

  test('appends the rows that the replica lacks, and sends them again after a restore', async (t) => {
    const { rig, pool } = await start(t);
    rig.startRelay({ pool });
    await waitFor(
      'the first row',
      async () => rig.errors.length > 0 || (await rig.read()).length > 0,
    );
    assert.deepEqual(rig.errors, []);
    const backup = await rig.backUp();
    await rig.add('second');
    assert.deepEqual(await rig.drain(), ['first', 'second']);
    // With this id, only a sent row shows that the log is a restored one.
    await rig.restore(backup, '--log-id', 'other');
    assert.deepEqual(await rig.drain(), ['first', 'second']);
  });

  test('migrate creates tables that the replica lacks', async (t) => {
    const { rig, pool } = await start(t);
    await new Outbox(pool, rig.log, { table: 'later' }).migrate();
    assert.equal((await rig.pool.query('TABLE later_relay')).rows.length, 1);
  });

  test('on the replica itself, migrate and status work, and a relay reports its first poll', async (t) => {
    const { rig, replica } = await start(t);
    const outbox = new Outbox(replica, rig.log, { table: rig.table });
    await outbox.migrate();
    assert.equal((await outbox.status()).due, 1);
    const read = t.mock.method(rig.server.client, 'read');
    rig.startRelay({ pool: replica });
    assert.match((await waitFor('an error', () => rig.errors[0])).error.message, /read-only/);
    assert.equal(read.mock.callCount(), 0);
  });
});
