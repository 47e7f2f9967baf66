/** When an `add` makes its own relay take the lease. The other holder never polls, and its lease lasts an hour. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, type TestContext, test } from 'node:test';
import { Outbox, type Queryable } from '../../../src/postgres.ts';
import { OutboxRig, sharePostgres } from '../../support/outbox.ts';
import { skipWithoutPostgres } from '../../support/postgres.ts';
import { waitFor } from '../../support/wait.ts';

describe('a relay on standby', { skip: skipWithoutPostgres, concurrency: 3 }, () => {
  const postgres = sharePostgres();

  async function start(t: TestContext, onStatement = (_count: number) => {}) {
    const rig = await OutboxRig.start(t, postgres.url);
    await rig.relayAll();
    const setState = (columns: string) => rig.pool.query(`UPDATE ${rig.relayTable} SET ${columns}`);
    await setState("holder = 'other', lease_until = now() + interval '1 hour'");
    let statements = 0;
    const query: Queryable['query'] = (text, values) => {
      onStatement(++statements);
      return rig.pool.query(text, values);
    };
    const outbox = new Outbox({ query }, rig.log, { table: rig.table });
    rig.startRelay({ outbox });
    const add = () => outbox.add(rig.pool, { message: 'a' });
    /** A stalled process can miss the time in which it expects a commit, so this adds rows until it has not. */
    const addUntil = (isDone: () => boolean) => waitFor('the relay', () => add().then(isDone));
    /** Repeats `work` while the relay runs five more statements. */
    const readHolderAfter = async (work: () => Promise<unknown>) => {
      const before = statements;
      await waitFor('five statements', () => work().then(() => statements > before + 5));
      return (await rig.pool.query(`SELECT holder FROM ${rig.relayTable}`)).rows[0].holder;
    };
    return { rig, setState, add, addUntil, readHolderAfter };
  }

  test("takes an idle holder's lease for its own row, outside the async context of the add", async (t) => {
    const storage = new AsyncLocalStorage();
    t.after(() => storage.disable());
    const contexts = new Set();
    const { rig, addUntil } = await start(t, () => contexts.add(storage.getStore()));
    await storage.run('transaction', addUntil, () => rig.server.client.lastWritten > 0);
    assert.equal((await rig.drain()).length, await rig.countRows());
    assert.deepEqual([...contexts], [undefined]);
  });

  test('takes no lease for the rows of another process', async (t) => {
    const { rig, readHolderAfter } = await start(t);
    assert.equal(await readHolderAfter(() => rig.add('a')), 'other');
  });

  for (const [state, columns] of [
    ['has claimed rows', 'last_turn = 1'],
    ['sends to another log', "log_id = 'other'"],
  ] as const) {
    test(`takes no lease from a holder that ${state}`, async (t) => {
      const { setState, add, readHolderAfter } = await start(t);
      await setState(columns);
      assert.equal(await readHolderAfter(add), 'other');
    });
  }

  test('takes no lease soon after a failure of its own', async (t) => {
    const { add, readHolderAfter } = await start(t, (count) => assert(count > 1, 'down'));
    assert.equal(await readHolderAfter(add), 'other');
  });
});
