/** Runs `project` with each real library against each fault. The tables must be exact, or the read model must stop. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { ROOT } from '../../../harness/manual/pages.ts';
import { PLATFORMS, THIS_NODE } from '../../../harness/platforms/platforms.ts';
import type { Open } from '../../../harness/sdk/postgres/orm-app/library.ts';
import { installOrmApp } from '../../../harness/sdk/postgres/orm-install.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';
import { startPostgres } from '../../../harness/support/postgres.ts';
import { USER_ENV } from '../../../harness/support/user-env.ts';
import { ReplicatedLogClient } from '../../../src/client.ts';
import { EventLog, event } from '../../../src/events.ts';
import { ReadModel } from '../../../src/postgres.ts';
import { EXAMPLES } from './examples.ts';
import { FAULTS, type Fault, type FaultName } from './faults.ts';
import type { Outcome } from './row.ts';

/** The modules of orm-app/. */
const LIBRARIES = [
  'pg',
  'prisma-7',
  'prisma-7-extended',
  'postgres-js-4',
  'bun-sql',
  'pglite',
  'drizzle-pg',
  'drizzle-1/pg',
  'kysely',
  'typeorm',
  'prisma-8',
];
const NEEDS_PG = /^TypeError.*pass a pg.Pool to new ReadModel\(\), and wrap tx/;
/** The modules whose own client `project` rejects. */
const REJECTIONS = {
  'postgres-js-3': /^TypeError.*use version 4/,
  'drizzle-pg': NEEDS_PG,
  'drizzle-postgres-js': NEEDS_PG,
  kysely: NEEDS_PG,
  typeorm: NEEDS_PG,
  'prisma-8': NEEDS_PG,
};
const ROW = join(ROOT, 'e2e/read-models/faults/row.ts');
const PROGRAM_TIMEOUT_MS = 180_000;

function assertOutcome(name: string, { applied, count, errors, reason }: Outcome): void {
  const { outcome }: Fault = FAULTS[name as FaultName];
  const hasRetried = errors.length > 0;
  const actual = outcome === 'stops' ? { applied, reason } : { applied, count, hasRetried, reason };
  const expected = {
    stops: { applied: [1, 3], reason: 'statement-lost' },
    succeeds: { applied: [1, 2, 3], count: 1, hasRetried: false, reason: undefined },
    retries: { applied: [1, 2, 3], count: 0, hasRetried: true, reason: undefined },
  }[outcome ?? 'retries'];
  assert.deepEqual(actual, expected, `${name}: ${JSON.stringify({ ...actual, errors })}`);
}

export async function runTable(t: TestContext, releases: 'locked' | 'newest'): Promise<void> {
  const bun = await PLATFORMS.bun();
  const app = await installOrmApp(t, EXAMPLES, releases);
  const postgres = await startPostgres(t, { max_connections: '600' });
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

  for (const [module, rejection] of Object.entries(REJECTIONS))
    await t.test(`project rejects the client of ${module}`, async (t) => {
      const { open }: { open: Open } = await import(pathToFileURL(join(app, `${module}.js`)).href);
      const { pool, close } = await open(postgres.url);
      t.after(close);
      const log = new ReplicatedLogClient({ nodes: [master.url] });
      const model = new ReadModel(pool, log, { name: 'a', tags: ['a'] });
      const events = new EventLog(log, { a: event() });
      await assert.rejects(
        model.project(events, { signal: AbortSignal.abort() }, () => {}),
        rejection,
      );
    });

  const rows = LIBRARIES.map((module) =>
    t.test(`project is exact or stops under every fault with ${module}`, async () => {
      const row: Record<string, Outcome> = await run(
        [ROW, app, module],
        module === 'bun-sql' ? bun : THIS_NODE,
      );
      assert.ok(Object.keys(row).length > Object.keys(FAULTS).length / 2);
      for (const [name, outcome] of Object.entries(row)) assertOutcome(name, outcome);
    }),
  );
  await Promise.all(rows);
}
