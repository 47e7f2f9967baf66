/** What `caughtUp` and `status` report. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { MASTER_KINDS, startWithLag } from '../../harness/sdk/client/layouts.ts';
import { sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../harness/support/postgres.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { EventLog } from '../../src/events.ts';
import { ReadModel } from '../../src/postgres.ts';
import { COUNTED, failAt, startRig } from './rig.ts';

describe('the progress of a read model', { skip: skipWithoutPostgres, concurrency: 2 }, () => {
  const postgres = sharePostgres();

  for (const kind of MASTER_KINDS)
    test(`caughtUp covers another client's appends although the first node lags behind its ${kind} master`, async (t) => {
      const rig = await startRig(t, postgres.url);
      const { nodes } = await startWithLag(t, kind, 60_000);
      const connect = () => rig.base.connect(nodes.map(({ url }) => url));
      const writer = new EventLog(connect(), { counted: COUNTED });
      const reader = new ReadModel(rig.pool, connect(), rig.settings);
      rig.follow({ model: new ReadModel(rig.pool, connect(), rig.settings) });
      for (const n of [1, 2, 3]) {
        await writer.append({ type: 'counted', n }, { w: n === 2 ? 1 : 'majority' });
        assert.equal((await rig.catchUp(reader)).at(-1), n);
      }
    });

  test('caughtUp waits for the end of a long backlog, and warns while it is stuck', async (t) => {
    const rig = await startRig(t, postgres.url);
    await rig.append(Array(150).fill(1), 2);
    let fail = failAt(2);
    const caughtUp = rig.catchUp();
    rig.follow({ before: (n) => fail(n) });
    const warned = waitFor('a warning', () =>
      rig.base.warnings.find((text) => /seq 150/.test(text)),
    );
    assert.match(String(await Promise.race([caughtUp, warned])), /^caughtUp\(\) is waiting/);
    fail = () => {};
    assert.equal((await caughtUp).length, 151);
  });

  test('a thousand calls of caughtUp share their statements and one connection', async (t) => {
    const rig = await startRig(t, postgres.url);
    await rig.append(1);
    const pool = rig.base.openPool({});
    const query = t.mock.method(pool, 'query');
    const model = new ReadModel(pool, rig.log, rig.settings);
    const calls = Array.from({ length: 1000 }, () => model.caughtUp());
    await waitFor('polls', () => query.mock.callCount() > 4);
    rig.follow();
    await Promise.all(calls);
    assert.equal(pool.totalCount, 1);
    assert.ok(query.mock.callCount() < 1000);
  });

  test('an aborted caughtUp rejects with its reason, and leaves the others waiting', async (t) => {
    const rig = await startRig(t, postgres.url);
    await rig.append(1);
    const aborted = rig.model.caughtUp({ signal: AbortSignal.timeout(20) });
    const other = rig.catchUp();
    await assert.rejects(aborted, { name: 'TimeoutError' });
    rig.follow();
    assert.deepEqual(await other, [1]);
  });

  test('status reports the oldest unapplied event and its age without a follower', async (t) => {
    const rig = await startRig(t, postgres.url);
    await rig.log.append('other');
    assert.deepEqual(await rig.model.status(), { nextSeq: null, lagMs: 0 });
    await rig.append(1, 2);
    const time = Date.parse(`${(await rig.log.get(2)).time}`);
    const minMs = Date.now() - time;
    const { nextSeq, lagMs } = await rig.model.status();
    assert.equal(nextSeq, 2);
    assert.ok(lagMs >= minMs && lagMs <= Date.now() - time);
  });
});
