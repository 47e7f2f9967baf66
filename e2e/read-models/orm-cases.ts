/** The cases of read models that e2e/outbox/orms.release.ts runs through each library, beside those of the outbox. */
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { basename } from 'node:path';
import { after, it, type TestContext } from 'node:test';
import { type Open, openForProject } from '../../harness/sdk/postgres/orm-app/library.ts';
import { setUpReadModel } from '../../harness/sdk/postgres/read-model-rig.ts';
import { startPostgres } from '../../harness/support/postgres.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';
import { extractRows } from '../../src/lib/sdk/postgres/database.ts';
import { type Driver, ReadModelError } from '../../src/postgres.ts';

const HANDLER_TIMEOUT_MS = 500;
/** Beyond the time limit that `project` sets in Postgres. */
const OVERDUE_MS = 2500;
const RESUMPTIONS = [
  { moment: 'during', reconnects: true },
  { moment: 'after', reconnects: true },
  { moment: 'after', reconnects: false },
];

const { LIBRARY = '', LOG_URL = '' } = process.env;
const { open }: { open: Open } = await import(LIBRARY);
const isPglite = basename(LIBRARY) === 'pglite.js';
const url = isPglite ? 'memory://' : (await startPostgres({ after })).url;
const log = new ReplicatedLogClient({ nodes: [LOG_URL] });

/** Shared, because it takes seconds to start. */
const pglite = isPglite ? await open(url) : undefined;
after(() => pglite?.close());

const setUp = async (t: TestContext, table?: string) =>
  setUpReadModel(
    t,
    pglite ? { ...pglite, close: async () => {} } : await openForProject(open, url),
    log,
    table,
  );

it('two followers apply each event once and in order', async (t) => {
  const { append, project, insert, caughtUp, listApplied, errors } = await setUp(t);
  const seqs = await append(20);
  for (const max of [2, 3]) project(insert, { max });
  seqs.push(...(await append(20)));
  await caughtUp();
  assert.deepEqual([await listApplied(), errors], [seqs, []]);
});

it('a failing event is reported with its seq, and retried', async (t) => {
  const { schema, append, project, runSql, caughtUp, listApplied, errors } = await setUp(t);
  const seqs = await append(3);
  await runSql(`ALTER TABLE ${schema}.applied ADD CONSTRAINT injected CHECK (seq <> '${seqs[1]}')`);
  project();
  const error = await waitFor('an error', () => errors[0]);
  assert(error instanceof ReadModelError, error);
  assert.deepEqual([error.reason, error.seq], ['event-failed', seqs[1]]);
  assert.match(error.message, /violates check constraint "injected"/);
  await runSql(`ALTER TABLE ${schema}.applied DROP CONSTRAINT injected`);
  await caughtUp();
  assert.deepEqual(await listApplied(), seqs);
});

it('a missing table is an error that advises migrate', async (t) => {
  const { schema, model, project, runSql, errors } = await setUp(t);
  const advice = /does not exist; call migrate\(\)/;
  await runSql(`DROP TABLE ${schema}.read_models`);
  await assert.rejects(model.status(), advice);
  project();
  assert.match(`${await waitFor('an error', () => errors[0])}`, advice);
});

it('sql creates the table in a transaction, and then keeps its rows', async (t) => {
  const rig = await setUp(t);
  const migrate = () => rig.library.transact(async (tx) => tx.query(rig.model.sql, []));
  await rig.runSql(`DROP TABLE ${rig.schema}.read_models`);
  await migrate();
  await rig.append(1);
  rig.project();
  await rig.caughtUp();
  await rig.stopFollowers();
  await migrate();
  assert.deepEqual(await rig.model.status(), { nextSeq: null, lagMs: 0 });
});

it("a table's name may look like placeholders", async (t) => {
  const { append, project, caughtUp, listApplied } = await setUp(t, `Models $1 $9 ? :a '"`);
  const seqs = await append(1);
  project();
  await caughtUp();
  assert.deepEqual(await listApplied(), seqs);
});

if (isPglite) {
  it("the time limits end with the transaction, and spare the application's statements", async (t) => {
    const { append, project, insert, caughtUp, runSql } = await setUp(t);
    const settings = "SELECT name, setting FROM pg_settings WHERE name LIKE '%timeout'";
    const before = extractRows(await runSql(settings));
    await append(1);
    project(insert, { handlerTimeoutMs: HANDLER_TIMEOUT_MS });
    await caughtUp();
    await runSql(`SELECT pg_sleep(${OVERDUE_MS / 1000})`);
    assert.deepEqual(extractRows(await runSql(settings)), before);
  });

  it('the only session survives a handler that times out, and nothing is applied twice', async (t) => {
    const { append, project, insert, caughtUp, listApplied, errors } = await setUp(t);
    const seqs = await append(2);
    const apply = t.mock.fn(insert);
    apply.mock.mockImplementationOnce(async (tx, seq) => {
      const resumeAt = performance.now() + OVERDUE_MS;
      await waitFor('both time limits', () => performance.now() > resumeAt);
      await insert(tx, seq);
    });
    project(apply, { handlerTimeoutMs: HANDLER_TIMEOUT_MS });
    await caughtUp();
    assert.match(`${errors[0]}`, /timed out/);
    assert.deepEqual(await listApplied(), seqs);
  });
} else
  for (const { moment, reconnects } of RESUMPTIONS)
    it(`a handler that has timed out applies nothing if it resumes ${moment} the retry, ${reconnects ? 'with' : 'without'} a new connection`, async (t) => {
      const { applied, seqs } = await resumeLate(t, moment, reconnects);
      assert.deepEqual(applied, seqs);
    });

/** Hangs a handler at its first event, and lets it send its statement `during` or `after` another copy's transaction. */
async function resumeLate(t: TestContext, moment: string, reconnects: boolean) {
  const { append, project, insert, runSql, caughtUp, listApplied } = await setUp(t);
  const seqs = await append(2);
  const steps = new EventEmitter();
  let late: Promise<unknown> | undefined;
  const resume = async () => {
    // Fills the pool, so that the library reopens the lost connection.
    if (reconnects) await Promise.all(range(1, 20).map(() => runSql('SELECT 1 AS one')));
    steps.emit('resume');
    await late?.catch(() => {});
  };
  const hang = (tx: Driver, seq: number) => {
    late = once(steps, 'resume').then(() => insert(tx, seq));
    return late;
  };
  project(
    (tx, seq) => (late === undefined ? hang(tx, seq) : Promise.reject(new Error('stand by'))),
    { handlerTimeoutMs: HANDLER_TIMEOUT_MS },
  );
  await waitFor('the handler', () => late !== undefined);
  // This copy gets the events only after the hung transaction has ended.
  project(async (tx, seq) => {
    await insert(tx, seq);
    if (moment === 'during') await resume();
  });
  await caughtUp();
  await resume();
  seqs.push(...(await append(1)));
  await caughtUp();
  return { applied: await listApplied(), seqs };
}
