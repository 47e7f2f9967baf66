/**
 * A program that runs one row of the table, and prints the `Outcome` of each fault as JSON. Its arguments are
 * the installed orm-app/, the name of one of its modules, and the URLs of a node and of Postgres.
 */
import { randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import pg from 'pg';
import {
  type Library,
  type NativeCalls,
  type Open,
  openForProject,
  openPool,
  type Wrap,
} from '../../../harness/sdk/postgres/orm-app/library.ts';
import { DEADLINE_MS } from '../../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../../src/client.ts';
import { EventLog, event } from '../../../src/events.ts';
import { extractRows } from '../../../src/lib/sdk/postgres/database.ts';
import type * as Postgres from '../../../src/postgres.ts';
import { FAULTS, type Fault, QUERY_TIMEOUT_MS } from './faults.ts';

export interface Outcome {
  /** The numbers of the events, in the order of their rows. */
  readonly applied: number[];
  /** How often the statements of the first try have taken effect. */
  readonly count: number;
  readonly errors: string[];
  /** The reason with which `status` rejects in the end. */
  readonly reason?: string;
}

const TABLES = [
  'DROP TABLE IF EXISTS applied, totals',
  'CREATE TABLE totals AS SELECT 1 AS id, 0 AS count',
  'CREATE TABLE applied (id serial, seq text, total int)',
];

const [app = '', module = '', logUrl = '', serverUrl = ''] = process.argv.slice(2);
const path = join(app, `${module}.js`);
const { open }: { open: Open } = await import(path);
const { ReadModel }: typeof Postgres = createRequire(path)('replicated-log/postgres');
const log = new ReplicatedLogClient({ nodes: [logUrl] });

async function runCell(fault: Fault, library: Library, admin: Postgres.Driver): Promise<Outcome> {
  const name = randomUUID();
  const settings = { name, tags: [name] };
  const events = new EventLog(log, { counted: event<{ n: number }>(() => [name]) });
  const observer = new ReadModel(admin, log, settings);
  for (const text of [...TABLES, observer.sql]) await admin.query(text, []);
  await events.append([1, 2, 3].map((n) => ({ type: 'counted' as const, n })));

  const model = new ReadModel(library.pool, log, settings);
  const caughtUp = observer.caughtUp({ signal: AbortSignal.timeout(DEADLINE_MS) });
  const steps = new EventEmitter();
  const errors: string[] = [];
  const detached: Promise<unknown>[] = [];
  let isInjected = false;
  let late: Promise<unknown> | undefined;
  const handle = async (n: number, tx: Postgres.Driver, native: NativeCalls = {}) => {
    if (n === 3) {
      steps.emit('next');
      await late;
    }
    const insert = async (db = tx) => db.query('INSERT INTO applied (seq) VALUES ($1)', [`${n}`]);
    if (n !== 2 || isInjected) return insert();
    isInjected = true;
    const apply = async (db = tx) => {
      if (db === tx && native.count) return native.count(`${n}`);
      await db.query('UPDATE totals SET count = count + 1', []);
      return insert(db);
    };
    return fault.inject({
      tx,
      native,
      pool: library.pool,
      admin,
      apply,
      serveRequest: () => serveRequest(library),
      detach: (work) => detached.push(work.catch(() => {})),
      beforeNextEvent(work) {
        late = once(steps, 'next')
          .then(() => work())
          .catch(() => {});
      },
      reported: once(steps, 'reported'),
      caughtUp,
    });
  };

  const stop = new AbortController();
  const onError = (error: Error) => {
    errors.push(error.message);
    steps.emit('reported');
  };
  const options = { signal: stop.signal, onError, handlerTimeoutMs: fault.handlerTimeoutMs };
  const running = model.project(events, options, ({ event }, tx) =>
    handle(event.n, ...(library.wrap as Wrap)(tx as never)),
  );
  await caughtUp;
  await Promise.all(detached);
  stop.abort();
  await running;
  const rows = extractRows(await admin.query('SELECT seq FROM applied ORDER BY id', []));
  const applied = rows.map((row) => Number(Object(row).seq));
  const [totals] = extractRows(await admin.query('TABLE totals', []));
  const reason = await observer.status().then(
    () => undefined,
    (error) => error.reason ?? `${error}`,
  );
  return { applied, count: Object(totals).count, errors, reason };
}

async function serveRequest({ pool, wrapsPg, transact }: Library): Promise<unknown> {
  if (wrapsPg) return pool.query('BEGIN; COMMIT', []);
  return transact(async (tx) => tx.query('SELECT 1 AS one', []));
}

/** Each cell has its own database, because Prisma's tables have fixed names. */
async function runOnServer(fault: Fault): Promise<Outcome> {
  const server = openPool(serverUrl);
  const database = `cell_${randomUUID().slice(0, 8)}`;
  await server.query(`CREATE DATABASE ${database}`);
  const url = new URL(database, serverUrl).href;
  const admin = new pg.Client(url);
  await admin.connect();
  const library = await openForProject(
    open,
    fault.hasQueryTimeout ? `${url}?query_timeout=${QUERY_TIMEOUT_MS}` : url,
  );
  const outcome = await runCell(fault, library, admin);
  await Promise.all([library.close(), admin.end()]);
  await server.query(`DROP DATABASE ${database} WITH (FORCE)`);
  return outcome;
}

function applies(fault: Fault): boolean {
  if (module === 'pglite') return !fault.needsSessions;
  return !(fault.hasQueryTimeout && /postgres-js|bun-sql/.test(module));
}

const faults = Object.entries<Fault>(FAULTS).filter(([, fault]) => applies(fault));
const outcomes: Record<string, Outcome> = {};
if (module === 'pglite') {
  const library = await open('memory://');
  for (const [name, fault] of faults) outcomes[name] = await runCell(fault, library, library.pool);
} else
  await Promise.all(
    faults.map(async ([name, fault]) => {
      outcomes[name] = await runOnServer(fault);
    }),
  );
// postgres.js prints notices, so the result is the last line.
process.stdout.write(`\n${JSON.stringify(outcomes)}`, () => process.exit(0));
