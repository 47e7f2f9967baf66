/** The outbox behind Debian's Pgpool-II, which balances reads to a replica that lags. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Outbox } from '../../src/postgres.ts';
import { OutboxRig, sharePostgres } from '../support/outbox.ts';
import { skipWithoutPgpool, startPgpool } from '../support/pgpool.ts';
import { startReplica } from '../support/postgres.ts';
import { range } from '../support/range.ts';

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
