/** When an `add` makes its own relay take the lease. The other holder never polls, and its lease lasts an hour. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, type TestContext, test } from 'node:test';
import { OutboxRig, sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../harness/support/postgres.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { Outbox, type Queryable } from '../../src/postgres.ts';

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
    const stop = rig.startRelay({ pool: { query } });
    const add = () => rig.add('a');
    const readHolder = async () =>
      (await rig.pool.query(`SELECT holder FROM ${rig.relayTable}`)).rows[0].holder;
    /** A stalled process can miss the time in which it expects a commit, so this adds rows until it has not. */
    const addUntil = (isDone: () => boolean) => waitFor('the relay', () => add().then(isDone));
    /** Repeats `work` while the relay runs five more statements. */
    const readHolderAfter = async (work: () => Promise<unknown>) => {
      const before = statements;
      await waitFor('five statements', () => work().then(() => statements > before + 5));
      return readHolder();
    };
    return { rig, stop, setState, add, addUntil, readHolder, readHolderAfter };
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

  test('releases the lease if it stops in the pass that has taken it', async (t) => {
    const { rig, stop, addUntil, readHolder } = await start(t);
    const { append } = rig.log;
    const { mock } = t.mock.method(
      rig.server.client,
      'append',
      (...args: Parameters<typeof append>) => {
        void stop();
        return append(...args);
      },
    );
    await addUntil(() => mock.callCount() > 0);
    await stop();
    assert.equal(await readHolder(), null);
  });

  test('returns to its poll interval after the extra polls for a rolled-back row', async (t) => {
    const times: number[] = [];
    const { rig } = await start(t, () => times.push(performance.now()));
    const tx = await rig.begin();
    await rig.add('a', {}, tx);
    times.length = 0;
    await tx.query('ROLLBACK');
    // 13 extra polls, a regular poll before them, and the poll after the pause of 500 ms.
    const pollsMax = 15;
    const hasPaused = () =>
      times.slice(0, pollsMax).some((time, index) => time - (times[index - 1] ?? time) > 400);
    await waitFor('the polls', () => hasPaused() || times.length >= pollsMax);
    assert(hasPaused(), `${times.length} polls without a pause`);
  });

  test('takes no lease for the rows of another process', async (t) => {
    const { rig, readHolderAfter } = await start(t);
    const other = new Outbox(rig.pool, rig.log, { table: rig.table });
    assert.equal(await readHolderAfter(() => other.add(rig.pool, { message: 'a' })), 'other');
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
