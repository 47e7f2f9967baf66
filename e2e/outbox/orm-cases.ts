/**
 * The cases that orms.release.ts runs through each library, under Node or Bun. `LIBRARY` is the path of a compiled
 * module of orm-app/, and `LOG_URL` is a node.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { basename } from 'node:path';
import { after, it, type TestContext } from 'node:test';
import pg from 'pg';
import type { Open } from '../../harness/sdk/postgres/orm-app/library.ts';
import { startPostgres } from '../../harness/support/postgres.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';
import { type Driver, Outbox, type RelayOptions } from '../../src/postgres.ts';

/** It looks like a placeholder and like SQL, which an adapter must not interpret. */
const MESSAGE = "it's $1; -- \\ я";
const PAST = new Date('2000-01-01');
const FUTURE = new Date('3000-01-01');
/** A closed client of these reconnects, or fails as it would in an outage. */
const OUTLIVED_BY_RELAY = /^(prisma-7|typeorm|bun-sql)/;
/** These return a connection to the pool although its ROLLBACK has timed out. */
const LEAKS_TRANSACTIONS = /^(prisma-7|typeorm|drizzle-pg)/;

const { LIBRARY = '', LOG_URL = '' } = process.env;
const { open }: { open: Open } = await import(LIBRARY);
const postgres = await startPostgres({ after });
const log = new ReplicatedLogClient({ nodes: [LOG_URL] });

type Work = (tx: Driver) => Promise<unknown>;

async function setUp(t: TestContext, table = 'outbox', url = postgres.url) {
  const library = await open(url);
  const stop = new AbortController();
  const relays: Promise<void>[] = [];
  t.after(async () => {
    stop.abort();
    await Promise.all(relays);
    // A test may have closed it.
    await library.close().catch(() => {});
  });
  const schema = `jobs_${randomUUID().slice(0, 8)}`;
  const outbox = new Outbox(library.pool, log, { table: `${schema}.${table}` });
  await outbox.migrate();
  const tags = [schema];
  const errors: Error[] = [];
  const runSql = async (text: string) => library.pool.query(text, []);
  const readLog = async () => (await log.read({ tags })).messages;

  const startRelay = (options: RelayOptions = { onError: (error) => errors.push(error) }) => {
    const relaying = outbox.relay({ signal: stop.signal, ...options });
    relays.push(relaying);
    return relaying;
  };

  return {
    library,
    schema,
    outbox,
    errors,
    job: { message: MESSAGE, tags },
    runSql,
    startRelay,
    commit: library.transact,
    rollBack: (work: Work) =>
      assert.rejects(
        library.transact((tx) => work(tx).then(() => Promise.reject(new Error('roll back')))),
        /^Error: roll back$/,
      ),
    /** Relays all due rows, and returns the messages in the log. */
    async relay() {
      if (relays.length === 0) startRelay();
      await waitFor('the relay', async () => (await outbox.status()).due === 0);
      return readLog();
    },
    /** Makes the first two updates of the relay's row fail. */
    async injectError(sqlState: string) {
      await runSql(`CREATE SEQUENCE ${schema}.updates`);
      await runSql(`CREATE FUNCTION ${schema}.fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        IF nextval('${schema}.updates') <= 2 THEN RAISE 'injected error' USING ERRCODE = '${sqlState}'; END IF;
        RETURN NULL;
      END $$`);
      await runSql(
        `CREATE TRIGGER fail AFTER UPDATE ON ${schema}.outbox_relay EXECUTE FUNCTION ${schema}.fail()`,
      );
    },
  };
}

it('a committed add is appended', async (t) => {
  const { outbox, job, commit, relay, errors } = await setUp(t);
  await commit((tx) => outbox.add(tx, job));
  assert.deepEqual(await relay(), [MESSAGE]);
  assert.deepEqual(errors, []);
});

it('a committed batch is appended', async (t) => {
  const { outbox, job, commit, relay } = await setUp(t);
  await commit((tx) => outbox.add(tx, { messages: ['a', 'b'], tags: job.tags }));
  assert.deepEqual(await relay(), ['a', 'b']);
});

it('a rolled-back add is not appended', async (t) => {
  const { outbox, job, rollBack, relay } = await setUp(t);
  await rollBack((tx) => outbox.add(tx, job));
  assert.deepEqual(await relay(), []);
});

it('a rolled-back cancel keeps the row', async (t) => {
  const { outbox, job, commit, rollBack, relay } = await setUp(t);
  await commit((tx) => outbox.add(tx, job, { name: 'a' }));
  await rollBack((tx) => outbox.cancel(tx, 'a'));
  assert.deepEqual(await relay(), [MESSAGE]);
});

for (const place of ['in a transaction', 'on the pool']) {
  const setUpPlace = async (t: TestContext, table?: string) => {
    const context = await setUp(t, table);
    const runOnPool = (work: Work) => work(context.library.pool);
    return { ...context, run: place === 'on the pool' ? runOnPool : context.commit };
  };

  it(`migrate creates the tables, and then keeps their rows, ${place}`, async (t) => {
    const { outbox, schema, job, run, runSql } = await setUpPlace(t);
    const migrate = (db: Driver) => new Outbox(db, log, { table: `${schema}.outbox` }).migrate();
    await runSql(`DROP SCHEMA ${schema} CASCADE`);
    await run(migrate);
    await run((db) => outbox.add(db, job));
    await run(migrate);
    assert.equal((await outbox.status()).due, 1);
  });

  it(`an add with the same name moves a row, ${place}`, async (t) => {
    const { outbox, job, run, relay } = await setUpPlace(t);
    await run((db) => outbox.add(db, job, { name: 'a', runAt: FUTURE }));
    assert.deepEqual(await relay(), []);
    await run((db) => outbox.add(db, job, { name: 'a', runAt: PAST }));
    assert.deepEqual(await relay(), [MESSAGE]);
    assert.equal((await outbox.status()).scheduled, 0);
  });

  it(`cancel returns true once, ${place}`, async (t) => {
    const { outbox, job, run, relay } = await setUpPlace(t);
    await run((db) => outbox.add(db, job, { name: 'a' }));
    assert.equal(await run((db) => outbox.cancel(db, 'a')), true);
    assert.equal(await run((db) => outbox.cancel(db, 'a')), false);
    assert.deepEqual(await relay(), []);
  });

  it(`a table's name may look like placeholders, ${place}`, async (t) => {
    const { outbox, job, run, relay } = await setUpPlace(t, `Out_box $1 $9 ? :a '"`);
    await run((db) => outbox.add(db, job));
    assert.deepEqual(await relay(), [MESSAGE]);
  });

  it(`a missing table is an error that advises migrate, ${place}`, async (t) => {
    const { outbox, schema, job, run, runSql } = await setUpPlace(t);
    await runSql(`DROP TABLE ${schema}.outbox`);
    const expected = { code: '42P01', message: /does not exist; call migrate\(\)/ };
    await assert.rejects(
      run((db) => outbox.add(db, job)),
      expected,
    );
  });
}

it('names that look like the same time stay distinct', async (t) => {
  const { outbox, job, commit } = await setUp(t);
  await commit((tx) => outbox.add(tx, job, { name: '2030-01-01T00:00:00Z' }));
  assert.equal(await commit((tx) => outbox.cancel(tx, '2030-01-01T00:00:00.000Z')), false);
});

it('status counts the due, scheduled and failed rows', async (t) => {
  const { outbox, job, commit, relay } = await setUp(t);
  await commit((tx) => outbox.add(tx, job, { runAt: FUTURE }));
  await commit((tx) => outbox.add(tx, { message: 'invalid Unicode: \ud800' }));
  assert.equal((await outbox.status()).due, 1);
  await relay();
  assert.deepEqual(await outbox.status(), { due: 0, scheduled: 1, failed: 1, oldestDueMs: 0 });
});

it('a running relay continues after both tables are emptied', async (t) => {
  const { outbox, schema, job, commit, relay, runSql } = await setUp(t);
  await commit((tx) => outbox.add(tx, job));
  await relay();
  await runSql(`TRUNCATE ${schema}.outbox, ${schema}.outbox_relay RESTART IDENTITY`);
  await commit((tx) => outbox.add(tx, { ...job, message: 'later' }));
  await waitFor("the relay's row", () => outbox.status().catch(() => null));
  assert.deepEqual(await relay(), [MESSAGE, 'later']);
});

it('the relay retries a serialization failure silently', async (t) => {
  const { outbox, job, commit, relay, injectError, errors } = await setUp(t);
  await injectError('40001');
  await commit((tx) => outbox.add(tx, job));
  assert.deepEqual(await relay(), [MESSAGE]);
  assert.deepEqual(errors, []);
});

it("the relay's warning has the message of Postgres, and not the statement", async (t) => {
  const { startRelay, injectError } = await setUp(t);
  await injectError('53100');
  const warnings: string[] = [];
  const onWarning = ({ message }: Error) => warnings.push(message);
  process.on('warning', onWarning);
  t.after(() => process.off('warning', onWarning));
  startRelay({});
  const warning = await waitFor('a warning', () =>
    warnings.find((one) => /cannot relay/.test(one)),
  );
  assert.match(warning, /injected error/);
  assert.doesNotMatch(warning, /SELECT/);
});

it('the relay reports that Postgres is down, and continues after its restart', async (t) => {
  const { outbox, job, commit, relay, errors } = await setUp(t);
  await commit((tx) => outbox.add(tx, job));
  await relay();
  await postgres.stop();
  await waitFor('an error', () => errors.length > 0).finally(() => postgres.start());
  await waitFor('a connection', () => outbox.status().catch(() => null));
  await commit((tx) => outbox.add(tx, { ...job, message: 'later' }));
  assert.deepEqual(await relay(), [MESSAGE, 'later']);
});

if (OUTLIVED_BY_RELAY.test(basename(LIBRARY)))
  it('the relay keeps running after the client is closed', async (t) => {
    const { library, outbox, job, commit, startRelay, errors } = await setUp(t);
    await commit((tx) => outbox.add(tx, job));
    await library.close();
    startRelay();
    const isSent = async () => (await log.read({ tags: job.tags })).messages.length > 0;
    await waitFor('a retry or a new connection', () => errors.length > 1 || isSent());
  });
else
  it('the relay resolves after the client is closed', async (t) => {
    const { library, outbox, job, commit, startRelay, relay } = await setUp(t);
    const onStop = t.mock.fn();
    startRelay().then(onStop);
    await commit((tx) => outbox.add(tx, job));
    await relay();
    await library.close();
    await waitFor('the relay to stop', () => onStop.mock.callCount() > 0);
  });

it('a client that lacks its adapter is a TypeError that names the adapters', async (t) => {
  const { library, outbox, job } = await setUp(t);
  if (library.unwrapped === undefined) return;
  const expected = { name: 'TypeError', message: /fromPrisma, fromDrizzle, fromKysely or/ };
  assert.throws(() => new Outbox(library.unwrapped as never, log), expected);
  await assert.rejects(outbox.add(library.unwrapped as never, job), expected);
});

/** Runs a transaction that adds a job, and then fails behind a lock. */
async function failBehindLock(t: TestContext, settings: string) {
  const rig = await setUp(t, 'outbox', `${postgres.url}?${settings}`);
  const admin = new pg.Client(postgres.url);
  await admin.connect();
  await admin.query('SELECT pg_advisory_lock(1)');
  const work: Work = async (tx) => {
    await rig.outbox.add(tx, rig.job);
    await tx.query('SELECT pg_advisory_xact_lock(1)::text', []);
  };
  await assert.rejects(rig.commit(work)).finally(() => admin.end());
  return rig;
}

if (LEAKS_TRANSACTIONS.test(basename(LIBRARY))) {
  for (const [settings, expected] of [
    ['query_timeout=1500', [MESSAGE]],
    ['query_timeout=1500&statement_timeout=1000', []],
  ] as const)
    it(`the next transaction commits ${expected.length} jobs of a failed one, with ${settings}`, async (t) => {
      const { commit, relay } = await failBehindLock(t, settings);
      await commit(async () => {});
      assert.deepEqual(await relay(), expected);
    });

  it('a relay ends a transaction whose ROLLBACK has timed out', async (t) => {
    const { outbox, job, commit, startRelay, relay, errors } = await failBehindLock(
      t,
      'query_timeout=1500',
    );
    startRelay();
    await waitFor('the report', () => /inside a transaction/.test(errors.join()));
    const add = () => commit((tx) => outbox.add(tx, { ...job, message: 'next' }));
    // The pool may not have noticed the end of the session yet.
    await add().catch(add);
    assert.deepEqual(await relay(), ['next']);
  });
}
