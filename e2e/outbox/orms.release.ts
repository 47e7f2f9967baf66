/** The outbox and read models with the real libraries of docs/build/sql.md, which orm-app/ installs and compiles, and a real Postgres. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import pg from 'pg';
import { NPM_ENV, runIn } from '../../harness/deploy/shop.ts';
import { ROOT } from '../../harness/manual/pages.ts';
import { PLATFORMS, type Platform, THIS_NODE } from '../../harness/platforms/platforms.ts';
import { installOrmApp } from '../../harness/sdk/postgres/orm-install.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { skipWithoutPostgres as skip, startPostgres } from '../../harness/support/postgres.ts';
import { ReplicatedLogClient } from '../../src/client.ts';
import { Outbox, ReadModel } from '../../src/postgres.ts';

/** The modules of orm-app/ that run under Node. */
const LIBRARIES = [
  'pg',
  'typeorm',
  'prisma-7',
  'prisma-7-extended',
  'prisma-8',
  'drizzle-pg',
  'drizzle-postgres-js',
  'drizzle-1/pg',
  'drizzle-1/postgres-js',
  'kysely',
  'postgres-js-4',
];
const CASES = {
  'the outbox': 'e2e/outbox/orm-cases.ts',
  'a read model': 'e2e/read-models/orm-cases.ts',
};
const CASES_TIMEOUT_MS = 300_000;
const DRIZZLE_SCHEMA = `import { integer, pgTable } from 'drizzle-orm/pg-core';
export const orders = pgTable('orders', { id: integer(), total: integer() });`;

/** A read model runs Drizzle only on `pg`. */
function supports(cases: string, library: string): boolean {
  return cases === CASES['the outbox'] || !/^drizzle.*postgres-js$/.test(library);
}

it('replicated-log/postgres', { skip }, async (suite) => {
  const project = await installOrmApp(suite);
  const { url } = await processes.startRecovered(suite, []);

  const runCases = async (
    { command: [program = '', ...flags] }: Platform,
    library: string,
    file: string,
  ) => {
    const args = [...flags, join(ROOT, file)];
    const env = { ...NPM_ENV, LIBRARY: join(project, `${library}.js`), LOG_URL: url };
    const run = promisify(execFile)(program, args, { env, timeout: CASES_TIMEOUT_MS });
    const { stdout, stderr } = await run.catch((error) =>
      assert.fail(error.message + error.stdout),
    );
    assert.match(stdout + stderr, / pass [1-9]| [1-9]\d* pass/);
  };

  for (const [subject, file] of Object.entries(CASES)) {
    for (const library of LIBRARIES.filter((name) => supports(file, name)))
      await suite.test(`${subject} passes the cases with ${library}`, () =>
        runCases(THIS_NODE, library, file),
      );

    await suite.test(`${subject} passes the cases with Bun.sql`, async () =>
      runCases(await PLATFORMS.bun(), 'bun-sql', file),
    );
  }

  // `project` rejects this version.
  await suite.test('the outbox passes the cases with postgres-js-3', () =>
    runCases(THIS_NODE, 'postgres-js-3', CASES['the outbox']),
  );

  await suite.test('a read model passes the cases with PGlite', () =>
    runCases(THIS_NODE, 'pglite', CASES['a read model']),
  );

  /** Runs the drizzle-kit of `folder` beside an outbox with one row and a read model, and returns both. */
  const push = async (t: TestContext, folder: string, table: string, settings = {}) => {
    const postgres = await startPostgres(t);
    const pool = new pg.Pool({ connectionString: postgres.url }).on('error', () => {});
    t.after(() => pool.end());
    const log = new ReplicatedLogClient({ nodes: [url] });
    const model = new ReadModel(pool, log, { name: 'a', tags: ['a'], table: `${table}_models` });
    await pool.query(model.sql);
    const outbox = new Outbox(pool, log, { table });
    await outbox.migrate();
    await outbox.add(pool, { message: 'a' });
    // Without this table, drizzle-kit would prompt whether the outbox has been renamed to it.
    await pool.query('CREATE TABLE orders (id integer)');
    const dbCredentials = { url: postgres.url };
    const config = { dialect: 'postgresql', schema: 'schema.ts', dbCredentials, ...settings };
    const directory = join(project, folder);
    writeFileSync(join(directory, 'schema.ts'), DRIZZLE_SCHEMA);
    writeFileSync(join(directory, 'drizzle.config.ts'), `export default ${JSON.stringify(config)}`);
    await runIn(directory, `'${process.execPath}' node_modules/.bin/drizzle-kit push --force`);
    await assert.doesNotReject(pool.query('SELECT total FROM orders'), 'the push has not run');
    return { outbox, model };
  };

  const assertKept = async ({ outbox, model }: { outbox: Outbox; model: ReadModel }) => {
    assert.equal((await outbox.status()).due, 1);
    await assert.doesNotReject(model.status());
  };

  await suite.test(
    'the tables are dropped from public by a confirmed drizzle-kit push',
    async (t) => {
      const { outbox, model } = await push(t, '.', 'outbox');
      await assert.rejects(model.status(), /its table does not exist/);
      await assert.rejects(outbox.status(), /the outbox "outbox" does not exist/);
    },
  );

  await suite.test('the tables survive drizzle-kit push in their own schema', async (t) => {
    await assertKept(await push(t, '.', 'jobs.outbox'));
  });

  await suite.test('the tables also need schemaFilter with drizzle-kit 1', async (t) => {
    await assert.rejects(push(t, 'drizzle-1', 'jobs.outbox'), /Confirm data loss.*jobs\.outbox/);
    await assertKept(await push(t, 'drizzle-1', 'jobs.outbox', { schemaFilter: ['public'] }));
  });
});
