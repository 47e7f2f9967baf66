/** A handler of `follow` whose connection returns to the pool with half a batch in an open transaction. */
import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../harness/support/postgres.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ReadModel, type Take } from '../../src/postgres.ts';
import { type Counted, startRig } from './rig.ts';

type Rig = Awaited<ReturnType<typeof startRig>>;
type Reaction = (rig: Rig, take: Take<Counted>) => Promise<unknown>;

const fail = () => Promise.reject(new Error('Query read timeout'));
const commitOther = (rig: Rig) => rig.transact(async () => {});

const REACTIONS: Record<string, Reaction> = {
  rethrows: fail,
  'catches the error': async () => {},
  'retries by itself': (rig, take) => rig.apply(take),
};

describe('follow, after a lost ROLLBACK,', { skip: skipWithoutPostgres, concurrency: 2 }, () => {
  const postgres = sharePostgres();

  /** With one connection, the pool's next user always gets the open transaction. */
  async function leaveOpen(t: TestContext, react: Reaction): Promise<Rig> {
    const rig = await startRig(t, postgres.url, { pool: { max: 1 } });
    await rig.append([1, 2]);
    const handler = t.mock.fn((take: Take<Counted>) => rig.apply(take));
    handler.mock.mockImplementationOnce(async (take) => {
      const tx = await rig.pool.connect();
      await tx.query('BEGIN');
      const applyFirst = async () => {
        for (const { event } of await take(tx)) await rig.insert(tx, [event.n]).then(fail);
      };
      await applyFirst().catch(() => {});
      tx.release();
      await react(rig, take);
    });
    rig.follow({ handler });
    await rig.awaitError();
    return rig;
  }

  for (const [name, react] of Object.entries(REACTIONS))
    test(`ends the transaction if the handler ${name}`, async (t) => {
      const rig = await leaveOpen(t, react);
      await commitOther(rig);
      assert.deepEqual(await rig.catchUp(), [1, 2]);
      assert.doesNotMatch(rig.base.warnings.join(), /rebuild/);
    });

  test('spares an idle session whose transaction ends just after the failure', async (t) => {
    const rig = await startRig(t, postgres.url);
    await rig.append(1);
    // A longer grace period keeps this test independent of the machine's speed.
    const query = (text: string, values: unknown[]) =>
      rig.pool.query(text.replace('ELSE 0.1', 'ELSE 3'), values);
    const model = new ReadModel({ query }, rig.log, rig.settings);
    const tx = await rig.base.begin();
    const stop = rig.follow({ model, handler: (take) => take(tx).then(fail) });
    const sleeping =
      "SELECT FROM pg_stat_activity WHERE application_name = $1 AND wait_event = 'PgSleep'";
    await waitFor(
      'the grace period',
      async () => (await rig.pool.query(sleeping, [rig.base.table])).rows.length > 0,
    );
    await tx.query('ROLLBACK');
    await stop();
    await assert.doesNotReject(tx.query('SELECT 1'));
  });

  test('warns if another request has committed the transaction first', async (t) => {
    const rig = await leaveOpen(t, (rig) => commitOther(rig).then(fail));
    assert.match(rig.base.warnings.join(), /may have skipped events, and needs a rebuild/);
  });
});
