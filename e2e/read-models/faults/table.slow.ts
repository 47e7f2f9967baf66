/**
 * Runs `project` and `follow` with each real library against each fault. `project` must be exact in every cell.
 * For `follow`, the reference's table of conditions must name exactly the libraries that are not.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { ROOT, readSection } from '../../../harness/manual/pages.ts';
import { PLATFORMS, THIS_NODE } from '../../../harness/platforms/platforms.ts';
import { installOrmApp } from '../../../harness/sdk/postgres/orm-install.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';
import { skipWithoutPostgres as skip, startPostgres } from '../../../harness/support/postgres.ts';
import { USER_ENV } from '../../../harness/support/user-env.ts';
import { EXAMPLES, PAGE } from './examples.ts';
import { FAULTS, type Fault, type FaultName } from './faults.ts';
import type { Outcome } from './row.ts';

/** The modules of orm-app/, with their names in the reference. */
const LIBRARIES = {
  pg: '`pg`',
  typeorm: 'TypeORM',
  'prisma-7': 'Prisma 7',
  'prisma-7-timeout': 'Prisma 7',
  'prisma-8': 'Prisma 8',
  'drizzle-pg': 'Drizzle 0.45 on `pg`',
  'drizzle-postgres-js': 'Drizzle 0.45 on postgres.js',
  'drizzle-1/pg': 'Drizzle 1 on `pg`',
  'drizzle-1/postgres-js': 'Drizzle 1 on postgres.js',
  kysely: 'Kysely',
  'postgres-js-3': 'postgres.js 3',
  'postgres-js-4': 'postgres.js 4',
  'bun-sql': '`Bun.sql`',
  pglite: 'PGlite',
};
const ON_TX = ['pg', 'drizzle-pg', 'drizzle-1/pg', 'kysely'];
const SHOWS_QUERY_TIMEOUT = ['pg', 'typeorm', 'drizzle-pg', 'drizzle-1/pg'];

/** The first words of the condition that each fault violates. */
const VIOLATED: Partial<Record<FaultName, string>> = {
  'BEGIN and COMMIT in the handler': 'Send no `COMMIT`',
  'a failure inside Promise.all': 'Await each statement',
  'a late statement': 'Await each statement',
  'a long lock, a short query_timeout and a busy pool': 'Keep a `query_timeout`',
  'a caught query_timeout': 'Catch no `query_timeout`',
  'a long lock': 'Pass the `timeout`',
};
/** The conditions that a module meets by itself, or whose faults it does not run. */
const EXEMPT: Record<string, string> = {
  'prisma-7-timeout': 'Pass the `timeout`',
  'postgres-js-3': 'Send no `COMMIT`',
};
const ROW = join(ROOT, 'e2e/read-models/faults/row.ts');
const PROGRAM_TIMEOUT_MS = 180_000;

type Row = Partial<Record<FaultName, Outcome>>;

/** The first words of the conditions that the reference lists for a library. */
function listConditions(library: string): Set<string> {
  const [, ...rows] = readSection(PAGE, 'follow').matchAll(/^\| (.+?) \| (.+?) \|/gm);
  const conditions = new Set<string>();
  for (const [, condition = '', names = ''] of rows)
    if (names === 'every library' || names.split(', ').includes(library))
      conditions.add(condition.split(/,? /, 3).join(' '));
  return conditions;
}

function listFailures(row: Row): FaultName[] {
  return (Object.keys(row) as FaultName[]).filter(
    (fault) => row[fault]?.rejection === undefined && row[fault]?.applied.join() !== '1,2,3',
  );
}

function expectRejection(module: string, { hasQueryTimeout }: Fault): RegExp {
  if (module === 'postgres-js-3') return /^TypeError.*use version 4/;
  const isVisible = hasQueryTimeout && SHOWS_QUERY_TIMEOUT.includes(module);
  return isVisible ? /^TypeError.*raise query_timeout/ : /^$/;
}

it('a read model beside real libraries', { skip, concurrency: 2 }, async (t) => {
  const bun = await PLATFORMS.bun();
  const app = await installOrmApp(t, EXAMPLES);
  const postgres = await startPostgres(t, { max_connections: '300' });
  const master = await processes.startRecovered(t, []);

  const run = async (args: string[], { command: [program = ''] } = THIS_NODE) => {
    const options = { env: USER_ENV, timeout: PROGRAM_TIMEOUT_MS };
    const all = [...args, master.url, postgres.url];
    const { stdout } = await promisify(execFile)(program, all, options);
    return JSON.parse(stdout.slice(stdout.lastIndexOf('\n') + 1));
  };

  for (const path of Object.keys(EXAMPLES))
    await t.test(`the reference's code applies an event in ${path}`, async () => {
      assert.deepEqual(await run([join(app, path.replace(/ts$/, 'js'))]), [
        { wallet: 'a', cents: 5 },
      ]);
    });

  const projecting = ON_TX.map((module) =>
    t.test(`project is exact under every fault with ${module}`, async () => {
      const row: Row = await run([ROW, 'project', app, module]);
      assert.equal(Object.keys(row).length, Object.keys(FAULTS).length);
      assert.deepEqual(listFailures(row), [], JSON.stringify(row, null, 1));
    }),
  );

  const following = Object.entries(LIBRARIES).map(([module, library]) =>
    t.test(`follow needs exactly the reference's conditions with ${module}`, async () => {
      const row: Row = await run(
        [ROW, 'follow', app, module],
        module === 'bun-sql' ? bun : THIS_NODE,
      );
      const needed = new Set(listFailures(row).map((fault) => VIOLATED[fault] ?? fault));
      const listed = listConditions(library);
      listed.delete(EXEMPT[module] ?? '');
      assert.deepEqual(needed, listed, JSON.stringify(row, null, 1));
      for (const [fault, { rejection = '' }] of Object.entries(row))
        assert.match(rejection, expectRejection(module, FAULTS[fault as FaultName]), fault);
    }),
  );
  await Promise.all([...projecting, ...following]);
});
