/** A statement that a handler sends after its end, as with a missing `await`, is never lost silently. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { describe, test } from 'node:test';
import { promisify } from 'node:util';
import type pg from 'pg';
import { ROOT, readSection } from '../../harness/manual/pages.ts';
import { sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../harness/support/postgres.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';
import { ReadModel } from '../../src/postgres.ts';
import { createGate, startRig } from './rig.ts';

type Rig = Awaited<ReturnType<typeof startRig>>;

const LOST = { name: 'ReadModelError', reason: 'statement-lost', seq: 1 };

/** Its late statement becomes an unhandled rejection. */
const CRASHING_COPY = `import pg from 'pg';
import { ReplicatedLogClient } from './src/client.ts';
import { EventLog, event } from './src/events.ts';
import { ReadModel } from './src/postgres.ts';

const { connectionString, nodes, settings } = JSON.parse(process.argv[1]);
const log = new ReplicatedLogClient({ nodes });
const pool = new pg.Pool({ connectionString });
const query = pool.query.bind(pool);
// As if it had to wait for a connection.
pool.query = (...args) => new Promise((resolve) => setTimeout(resolve, 20)).then(() => query(...args));
const model = new ReadModel(pool, log, settings);
async function record(tx) {
  await model.caughtUp();
  await tx.query('SELECT 1');
}
await model.project(new EventLog(log, { counted: event() }), {}, (_, tx) => void record(tx));`;

/** Applies event 1, and returns the `tx` of its handler. */
async function keepTx(rig: Rig, model = rig.open()): Promise<pg.PoolClient> {
  await rig.append(1);
  const kept: pg.PoolClient[] = [];
  const stop = rig.follow({ model, before: (_, tx) => kept.push(tx) });
  await rig.catchUp();
  await stop();
  return kept[0] as pg.PoolClient;
}

describe('a late statement', { skip: skipWithoutPostgres, concurrency: 3 }, () => {
  const postgres = sharePostgres();

  test('fails its transaction, although a later event has begun', async (t) => {
    const rig = await startRig(t, postgres.url);
    await rig.append([1, 2]);
    const second = createGate(t);
    let late: Promise<unknown> | undefined;
    rig.project(async (n, tx) => {
      if (rig.errors.length > 0) return rig.insert(tx, [n]);
      if (n === 1) {
        late = second.opened.then(() => rig.insert(tx, [n])).catch(() => {});
        return;
      }
      second.open();
      await late;
      return rig.insert(tx, [n]);
    });
    assert.deepEqual(await rig.catchUp(), [1, 2]);
    assert.match(rig.errors.join(), /failed at seq 1: tx has ended/);
  });

  test('fails the event that sends it on the tx of an earlier transaction', async (t) => {
    const rig = await startRig(t, postgres.url);
    const earlier = await keepTx(rig);
    await rig.append(2);
    rig.project((n, tx) => rig.insert(rig.errors.length > 0 ? tx : earlier, [n]).catch(() => {}));
    assert.deepEqual(await rig.catchUp(), [1, 2]);
    assert.match(rig.errors.join(), /failed at seq 2: tx has ended/);
  });

  test('stops the read model in every copy after the commit', async (t) => {
    const rig = await startRig(t, postgres.url);
    await assert.rejects(rig.insert(await keepTx(rig), [-1]), /tx has ended/);
    await rig.append(2);
    await assert.rejects(rig.model.status(), LOST);
    await assert.rejects(rig.model.caughtUp(), { ...LOST, message: /missing await, and rebuild/ });
    rig.follow();
    assert.equal((await rig.awaitError(2)).reason, 'statement-lost');
    assert.deepEqual(await rig.list(), [1]);
  });

  test("lets the read model continue after the manual's UPDATE", async (t) => {
    const rig = await startRig(t, postgres.url);
    await assert.rejects((await keepTx(rig)).query('SELECT 1'), /tx has ended/);
    await rig.append(2);
    rig.follow();
    await rig.awaitError();
    const [update = ''] =
      /^UPDATE .*/m.exec(readSection('docs/reference/read-models.md', 'Errors')) ?? [];
    await rig.pool.query(
      update.replace('read_models', rig.table).replace('balances-v1', rig.settings.name),
    );
    assert.deepEqual(await rig.catchUp(), [1, 2]);
  });

  test('is recorded before its rejection ends the process', async (t) => {
    const rig = await startRig(t, postgres.url);
    await rig.append(1);
    const terms = {
      connectionString: postgres.url,
      nodes: rig.base.server.urls,
      settings: rig.settings,
    };
    const args = ['--input-type=module', '-e', CRASHING_COPY, JSON.stringify(terms)];
    const running = promisify(execFile)(process.execPath, args, {
      cwd: ROOT,
      timeout: DEADLINE_MS,
    });
    await assert.rejects(running, { code: 1, stderr: /tx has ended/ });
    await assert.rejects(rig.model.status(), LOST);
  });

  test('causes a warning while the database is down, and is recorded when that is back', async (t) => {
    const rig = await startRig(t, postgres.url);
    const pool = rig.base.openPool({});
    const model = new ReadModel(pool, rig.log, rig.settings);
    const tx = await keepTx(rig, model);
    const outage = t.mock.method(pool, 'query', () => Promise.reject(new Error('down')));
    await assert.rejects(rig.insert(tx, [-1]), /tx has ended/);
    await waitFor('a warning', () =>
      /seq 1 .* needs a rebuild.*down/.test(rig.base.warnings.join()),
    );
    outage.mock.restore();
    await assert.rejects(model.status(), LOST);
    await assert.rejects(rig.model.status(), LOST);
  });

  test('does no harm if its transaction was rolled back', async (t) => {
    const rig = await startRig(t, postgres.url);
    await rig.append(1);
    const kept: pg.PoolClient[] = [];
    rig.follow({ before: (_, tx) => assert(kept.push(tx) > 1) });
    await rig.catchUp();
    await assert.rejects(rig.insert(kept[0] as pg.PoolClient, [-1]), /tx has ended/);
    assert.deepEqual(await rig.catchUp(), [1]);
  });
});
