/** Runs `examples/sql/` from the tarball as docs/build/sql.md and jobs.md say, and expects their output. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import pg from 'pg';
import { NPM_ENV, runIn } from '../../harness/deploy/shop.ts';
import { copyProject } from '../../harness/deploy/tarball.ts';
import { examplesOf } from '../../harness/manual/examples.ts';
import { findExcerpt } from '../../harness/manual/excerpts.ts';
import { readSection, textOf } from '../../harness/manual/pages.ts';
import { checkWalletsOnPglite } from '../../harness/sdk/postgres/wallets/pglite.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { startMaster } from '../../harness/support/nodes/local.ts';
import { skipWithoutPostgres as skip, startPostgres } from '../../harness/support/postgres.ts';

const STOP_WHILE_DOWN = `
import { startLog } from 'replicated-log/testing';
import { openBookings } from './src/bookings.ts';

const log = await startLog();
await log.nodes[0].kill();
const bookings = await openBookings(log.client, async () => {});
await bookings.runJobs(AbortSignal.timeout(100));
await log.stop();
console.log('stopped');
process.exit();
`;

it('the SQL example, from an installed package', async (suite) => {
  const [example] = examplesOf(textOf('docs/build/sql.md'));
  assert(example !== undefined);
  assert.match(example.text, /\nnpm start$/);
  const project = await copyProject(newDirectory(suite));
  await runIn(project, example.text.replace(/npm start$/, ''));
  const directory = join(project, 'sql');

  const expectOutput = async (env: NodeJS.ProcessEnv) => {
    const line = ['sh', '-c', 'cd "$0" && exec npm start --silent', directory];
    const run = new CommandRun(suite, line, { ...NPM_ENV, ...env });
    assert.deepEqual((await run.succeeded()).trimEnd().split('\n'), example.shown);
    assert.equal(run.errors, '');
  };

  await suite.test('has no type errors', async () => {
    assert.equal(await runIn(directory, 'npm run --silent typecheck'), '');
  });

  await suite.test("prints the page's output on PGlite", () => expectOutput({}));

  const expectDocumentsOutput = async (env: NodeJS.ProcessEnv) => {
    const [demo] = examplesOf(readSection('docs/build/jobs.md', 'Slow jobs and many tenants'));
    assert(demo !== undefined);
    const line = ['sh', '-c', `cd "$0" && exec ${demo.text} --silent`, directory];
    const run = new CommandRun(suite, line, { ...NPM_ENV, ...env });
    assert.deepEqual((await run.succeeded()).trimEnd().split('\n'), demo.shown);
    assert.match(run.errors, /^(job \d+ [\w ]+: PermanentError: not a PDF\n){2}$/);
  };

  await suite.test("prints the documents' output on PGlite", () => expectDocumentsOutput({}));

  await suite.test('the wallet service on PGlite', (t) => checkWalletsOnPglite(t, directory));

  const runProgram = (source: string) => {
    writeFileSync(join(directory, 'program.mjs'), source);
    return runIn(directory, 'node program.mjs');
  };

  // This project has the PGlite that the page tells users to install.
  await suite.test("passes docs/build/testing.md's test of a read model", async () => {
    const output = await runProgram(findExcerpt('docs/build/testing.md', 'Test a read model'));
    assert.match(output, / pass 1\n/);
  });

  await suite.test('stops without an error before it has reached the log', async () => {
    assert.equal(await runProgram(STOP_WHILE_DOWN), 'stopped\n');
  });

  await suite.test(
    'prints the same with DATABASE_URL and NODES, and leaves no table or schema',
    { skip },
    async (t) => {
      const postgres = await startPostgres(t, { log_statement: 'ddl' });
      await expectOutput({ DATABASE_URL: postgres.url });
      assert.match(postgres.log, /DROP TABLE example_bookings/);
      const { url } = await startMaster(t, []);
      await expectDocumentsOutput({ DATABASE_URL: postgres.url, NODES: url });
      const pool = new pg.Pool({ connectionString: postgres.url });
      const names = pool.query(`SELECT tablename FROM pg_tables WHERE schemaname = 'public'
        UNION SELECT nspname FROM pg_namespace WHERE nspname LIKE 'example%'`);
      assert.deepEqual((await names.finally(() => pool.end())).rows, []);
    },
  );
});
