/**
 * Runs the document service of `examples/sql/` from the tarball: three nodes with elections and disks,
 * a real Postgres, and worker processes. It only reads the rows, so the service alone must finish them.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import pg from 'pg';
import { NPM_ENV, runIn } from '../../../harness/deploy/shop.ts';
import { copyProject } from '../../../harness/deploy/tarball.ts';
import { ROOT } from '../../../harness/manual/pages.ts';
import { CommandRun } from '../../../harness/support/command.ts';
import { newDirectory } from '../../../harness/support/directory.ts';
import { skipWithoutPostgres as skip, startPostgres } from '../../../harness/support/postgres.ts';
import { range } from '../../../harness/support/range.ts';
import { DEADLINE_MS, explainWith, waitFor } from '../../../harness/support/wait.ts';
import type { startLog } from '../../../src/testing.ts';

const RUN_MS_MAX = 10 * DEADLINE_MS;
/** The only change to the example. Each crash would otherwise take 30 s to be noticed. */
const ACK_TIMEOUT_MS = 3000;
/** The example's `maxAttempts`. */
const ATTEMPTS = 4;
/** Their 20 order keys outnumber the 16 handlers of two workers. */
const IMPORTERS = range(1, 5).map((index) => `tenant${index}`);
const FILES_PER_IMPORT = 120;
/** The time of a conversion during the faults. The test then drains the imports at full speed. */
const SCAN_MS = 1000;

/** Installs the example, and returns its directory. */
async function install(t: TestContext): Promise<string> {
  const project = await copyProject(newDirectory(t));
  await runIn(project, 'cp -R node_modules/replicated-log/examples/sql sql; cd sql; npm install');
  const directory = join(project, 'sql');
  const path = join(directory, 'src/documents.ts');
  const options = `ackTimeoutMs: ${ACK_TIMEOUT_MS}, concurrency:`;
  fs.writeFileSync(path, fs.readFileSync(path, 'utf8').replace('concurrency:', options));
  for (const name of ['worker.mjs', 'call.mjs'])
    fs.copyFileSync(join(ROOT, 'e2e/outbox/documents', name), join(directory, name));
  return directory;
}

interface Call {
  readonly file: string;
  readonly pid: number;
  readonly response: ServerResponse;
}

/** Serves the workers' conversions. `poison` kills its worker, and `long…` waits for the test. */
async function startConverter(t: TestContext) {
  const calls: Call[] = [];
  const indexed = new Set<string>();
  const server = createServer(({ url = '' }, response) => {
    const [, action, name = '', pid] = url.split('/');
    if (action === 'index') {
      indexed.add(name);
      return void response.end();
    }
    calls.push({ file: name, pid: Number(pid), response });
    if (name === 'poison') {
      response.end('crash');
      const running = calls.filter((call) => !call.response.writableEnded);
      converter.innocents.push(...running.filter((call) => call.pid === Number(pid)));
    } else if (!name.startsWith('long')) setTimeout(() => response.end(name), converter.scanMs);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const converter = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    scanMs: SCAN_MS,
    calls,
    indexed,
    /** The conversions that a crash has interrupted. */
    innocents: [] as Call[],
    listCalls: (file: string) => calls.filter((call) => call.file === file),
  };
  return converter;
}

/** Restarts each worker that is killed, as a supervisor does. */
class Workers {
  readonly runs: CommandRun[] = [];
  readonly #spawn: () => CommandRun;
  #isClosed = false;

  constructor(t: TestContext, spawn: () => CommandRun) {
    this.#spawn = spawn;
    t.after(() => {
      this.#isClosed = true;
    });
  }

  start(): void {
    const run = this.#spawn();
    this.runs.push(run);
    void run.ended.then(({ signal }) => signal === 'SIGKILL' && !this.#isClosed && this.start());
  }

  get running(): CommandRun[] {
    return this.runs.filter(({ child }) => child.exitCode === null && child.signalCode === null);
  }

  /** Sends SIGTERM, and asserts that the worker exits with 0. */
  async stop(run: CommandRun): Promise<void> {
    run.child.kill('SIGTERM');
    await waitFor('the worker to exit', () => !this.running.includes(run));
    await run.succeeded();
  }
}

it('the document service, on three nodes and Postgres', {
  skip,
  timeout: RUN_MS_MAX,
}, async (t) => {
  const [directory, postgres, converter] = await Promise.all([
    install(t),
    startPostgres(t),
    startConverter(t),
  ]);
  const testing = join(directory, 'node_modules/replicated-log/dist/testing.js');
  const installed: { startLog: typeof startLog } = await import(pathToFileURL(testing).href);
  const cluster = await installed.startLog({ nodes: 3 });
  t.after(() => cluster.stop());
  const log = cluster.client;
  const pool = new pg.Pool({ connectionString: postgres.url }).on('error', () => {});
  t.after(() => pool.end());

  const env = {
    ...NPM_ENV,
    DATABASE_URL: postgres.url,
    NODES: cluster.urls.join(),
    CONVERTER: converter.url,
  };
  const spawn = (program: string, ...args: string[]) => {
    const command = [process.execPath, program, ...args];
    return new CommandRun(
      t,
      ['sh', '-c', 'cd "$0" && exec "$@"', directory, ...command],
      env,
      RUN_MS_MAX,
    );
  };
  const workers = new Workers(t, () => spawn('worker.mjs'));
  const web = spawn('call.mjs');
  let callCount = 0;

  /** Calls a function of the service in its web process, and returns the result. */
  async function call(...line: unknown[]): Promise<unknown> {
    const index = callCount++;
    web.child.stdin?.write(`${JSON.stringify(line)}\n`);
    await until(`the call of ${line[0]}`, () => web.output.split('\n').length > index + 1);
    return JSON.parse(web.output.split('\n')[index] as string);
  }

  const query = async (text: string, ...values: unknown[]) => (await pool.query(text, values)).rows;
  const readRow = async (file: string) =>
    (await query('SELECT * FROM example_documents WHERE file = $1', file))[0];
  const countRows = async (): Promise<Record<string, number>> => {
    const rows = await query('SELECT status, count(*)::int FROM example_documents GROUP BY 1');
    return Object.fromEntries(rows.map(({ status, count }) => [status, count]));
  };
  const describe = async () => ({
    errors: [web, ...workers.runs].map(({ errors }) => errors),
    rows: await countRows().catch(String),
    consumer: await log.consumer('documents').catch(String),
    pending: await log.pendingMessages('documents', { limit: 30 }).catch(String),
  });
  const until = <Value>(what: string, probe: () => Value | Promise<Value>) =>
    waitFor(what, probe, 2 * DEADLINE_MS).catch(explainWith(describe));
  const untilStatus = (file: string, status: string) =>
    until(`${file} to be ${status}`, async () => (await readRow(file))?.status === status);
  const startImport = (tenant: string, name: string) => {
    const files = range(1, FILES_PER_IMPORT).map((index) => `${name}-${index}`);
    return call('startImport', tenant, files);
  };
  const cancel = async (file: string) => call('cancel', (await readRow(file)).id);

  for (const tenant of IMPORTERS) await startImport(tenant, tenant);
  assert.equal(await cancel('tenant1-100'), true);
  workers.start();
  workers.start();
  await until('both workers', () => new Set(converter.calls.map(({ pid }) => pid)).size === 2);

  await t.test(
    'finishes the uploads of a small and an importing tenant during the imports',
    async () => {
      await call('upload', 'small', 'offer');
      await call('upload', 'tenant1', 'urgent');
      await untilStatus('offer', 'done');
      await untilStatus('urgent', 'done');
      const behind = await query(
        "SELECT DISTINCT tenant FROM example_documents WHERE status IN ('waiting', 'queued')",
      );
      assert.equal(behind.length, IMPORTERS.length);
    },
  );

  await t.test('hands a long job over at SIGTERM, without using an attempt', async () => {
    await call('upload', 'small', 'long');
    const { pid } = await until('the long job', () => converter.listCalls('long').at(-1));
    const { id } = await readRow('long');
    const readAttempt = async () => {
      const key = `lane:small:upload-${id % 4}`;
      return (await log.pendingMessages('documents', { key }))[0]?.attempt;
    };
    assert.equal(await readAttempt(), 1);
    const old = workers.running.find(({ child }) => child.pid === pid) as CommandRun;
    workers.start();
    await workers.stop(old);
    const next = await until('its next run', () => converter.listCalls('long')[1]);
    assert.equal(await readAttempt(), 1);
    assert.doesNotMatch(old.errors, /failed/);
    next.response.end('long');
    await untilStatus('long', 'done');
  });

  await t.test('cancels a running row, but not one that is done', async () => {
    // The end of the test checks that neither outcome has changed the row.
    for (const outcome of ['text', 'reject']) {
      const file = `long-${outcome}`;
      await call('upload', 'small', file);
      const running = await until(file, () => converter.listCalls(file)[0]);
      assert.equal(await cancel(file), true);
      running.response.end(outcome);
    }
    assert.equal(await cancel('offer'), false);
  });

  await t.test('fails a file that kills its process in every attempt', async () => {
    // On a slow machine, the first imports may be over by now.
    await startImport('tenant1', 'second');
    await call('upload', 'small', 'poison');
    // One of these is behind it in its order key.
    for (const index of range(1, 4)) await call('upload', 'small', `after-${index}`);
    await untilStatus('poison', 'failed');
    for (const index of range(1, 4)) await untilStatus(`after-${index}`, 'done');
    const crashes = converter.listCalls('poison').length;
    // Another crash may cost it an attempt before it has started.
    assert(crashes > 1 && crashes <= ATTEMPTS, `${crashes} crashes`);
    assert.match((await readRow('poison')).result, /crash/);
    assert(converter.innocents.length > 0);
  });

  await t.test('continues after a SIGKILL of the master', async () => {
    await startImport('tenant2', 'third');
    const master = await cluster.master();
    await master.kill();
    await call('upload', 'small', 'after-failover');
    await untilStatus('after-failover', 'done');
    assert.notEqual((await cluster.master()).id, master.id);
    await master.start();
  });

  converter.scanMs = 0;
  await t.test('ends every row, and leaves no job behind', async () => {
    await until('an empty outbox and queue', async () => {
      // Jobs move between the two, so only an unchanged outbox makes this a consistent view.
      const readOutbox = () =>
        query(`SELECT count(*)::int AS added, count(*) FILTER (WHERE seq IS NULL)::int AS unsent
          FROM example_document_jobs.outbox`);
      const [before] = await readOutbox();
      const { backlog, inFlight, retrying, dead } = await log.consumer('documents');
      const [after] = await readOutbox();
      assert.equal(dead, 0);
      return (
        before.unsent + after.unsent + backlog + inFlight + retrying === 0 &&
        before.added === after.added
      );
    });
    const others = await query(`SELECT file, status FROM example_documents
      WHERE status <> 'done' OR result <> file ORDER BY id`);
    assert.deepEqual(others, [
      { file: 'tenant1-100', status: 'cancelled' },
      { file: 'long-text', status: 'cancelled' },
      { file: 'long-reject', status: 'cancelled' },
      { file: 'poison', status: 'failed' },
    ]);
    assert.deepEqual(converter.listCalls('tenant1-100'), []);
    assert.deepEqual([...converter.indexed].sort(), ['small', ...IMPORTERS]);
    assert.equal((await log.consumer('documents')).skipped, 0);
  });

  await t.test('changes no row and adds no job when every job runs again', async () => {
    const readState = async () => [
      await query('SELECT * FROM example_documents ORDER BY id'),
      await query('SELECT count(*) FROM example_document_jobs.outbox'),
      converter.calls.length,
    ];
    const before = await readState();
    await log.replayConsumer('documents', { from: 1 });
    await until('the replay', async () => {
      const { backlog, inFlight } = await log.consumer('documents');
      return backlog + inFlight === 0;
    });
    assert.deepEqual(await readState(), before);
  });

  await Promise.all(workers.running.map((run) => workers.stop(run)));
});
