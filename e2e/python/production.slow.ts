/** The Python page's worker and fixture, with real Django, Postgres, Sentry's SDK, httpx and pytest. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, before, describe, it, type TestContext } from 'node:test';
import { brotliDecompressSync, gunzipSync } from 'node:zlib';
import { examplesOf } from '../../harness/manual/examples.ts';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { PYTHON } from '../../harness/python/support.ts';
import { clientOf, fakeNode, json, problem } from '../../harness/sdk/client/support.ts';
import { listen } from '../../harness/server/http/listen.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import {
  type Postgres,
  runTool,
  skipWithoutPostgres,
  startPostgres,
} from '../../harness/support/postgres.ts';
import { programOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';

const APP_PYTHON = process.env.APP_PYTHON ?? PYTHON;
const LIBRARIES = 'django, httpx, psycopg, pytest, sentry_sdk';
const PYTHONPATH = `${join(ROOT, 'python')}:${join(ROOT, 'e2e/python')}`;
const skip =
  spawnSync(APP_PYTHON, ['-c', `import ${LIBRARIES}`]).status !== 0 &&
  `APP_PYTHON names no interpreter with ${LIBRARIES}`;

function findExample(library: string): string {
  const examples = examplesOf(textOf('docs/reference/python.md'));
  const example = examples.find(({ text }) => text.includes(`import ${library}\n`));
  assert(example, `no example imports ${library}`);
  return example.text;
}

function runPython(t: TestContext, args: readonly string[], env: NodeJS.ProcessEnv): CommandRun {
  return new CommandRun(t, [APP_PYTHON, ...args], { PYTHONPATH, ...env });
}

describe("the manual's production worker", { skip: skip || skipWithoutPostgres }, () => {
  let postgres: Postgres;
  before(async () => {
    postgres = await startPostgres({ after: () => {} });
  });
  after(() => postgres.remove());

  const query = (sql: string) => runTool('psql', ['-XAtc', sql, postgres.url]);

  async function startWorker(t: TestContext, env = {}) {
    await query(
      'DROP TABLE IF EXISTS shop_receipt; CREATE TABLE shop_receipt (seq int PRIMARY KEY)',
    );
    const master = await startRecovered(t, []);
    const settings = { NODES: master.url, POSTGRES_PORT: String(postgres.port), ...env };
    // A file, because only then do the processes of a pool import the program.
    const file = join(newDirectory(t), 'worker.py');
    writeFileSync(file, findExample('django'));
    const worker = runPython(t, [file], settings);
    const client = clientOf([master]);
    const enqueue = (messages: string[]) => client.append(messages, { tags: ['paid'] });
    return { worker, client, enqueue };
  }

  const waitForReceipts = (count: number) =>
    waitFor(
      `${count} receipts`,
      async () => Number(await query('SELECT count(*) FROM shop_receipt')) === count,
    );

  for (const CONN_MAX_AGE of ['0', '600']) {
    it(`finishes all jobs after Postgres has restarted, with a CONN_MAX_AGE of ${CONN_MAX_AGE}`, async (t) => {
      const { enqueue } = await startWorker(t, { CONN_MAX_AGE });
      await enqueue(Array(40).fill('job'));
      await waitForReceipts(40);
      await postgres.restart();
      await enqueue(Array(40).fill('job'));
      await waitForReceipts(80);
    });
  }

  it('finishes its job after SIGTERM, and exits with 0', async (t) => {
    const { worker, client, enqueue } = await startWorker(t);
    await enqueue(['wait']);
    await waitFor('the job', () => worker.output !== '');
    worker.child.kill('SIGTERM');
    worker.child.stdin?.end();
    await worker.succeeded();
    const { backlog, inFlight } = await client.consumer('send-receipts');
    assert.deepEqual([backlog, inFlight, await query('TABLE shop_receipt')], [0, 0, '1\n']);
  });

  it('reports a dead letter with its traceback, to Sentry and once to stderr', async (t) => {
    let events = '';
    const sentry = createServer(async (req, res) => {
      const decompress =
        req.headers['content-encoding'] === 'br' ? brotliDecompressSync : gunzipSync;
      const body = await buffer(req);
      events += decompress(body);
      res.end();
    });
    const SENTRY_DSN = `http://key@127.0.0.1:${await listen(t, sentry)}/1`;
    const { worker, enqueue } = await startWorker(t, { SENTRY_DSN });
    await enqueue(['fail']);
    await waitFor('the event', () => events.includes('"function":"send_receipt"'));
    worker.child.kill('SIGTERM');
    await worker.succeeded();
    assert.match(
      worker.errors,
      /^ERROR:replicated_log:consumer send-receipts: .*in send_receipt/ms,
    );
    assert.equal(worker.errors.match(/message 1 failed/g)?.length, 1);
  });

  it('logs a dead letter although the LOGGING of the project disables existing loggers', async (t) => {
    const { worker, enqueue } = await startWorker(t, { HAS_LOGGING: '1' });
    await enqueue(['fail']);
    await waitFor('the record', () =>
      /^ERROR:replicated_log:.*no such customer/ms.test(worker.errors),
    );
  });

  for (const [job, use] of Object.entries({
    pool: 'uses a spawned',
    fork: 'terminates a forked',
  })) {
    it(`finishes a job that ${use} pool of processes`, async (t) => {
      const { enqueue } = await startWorker(t);
      await enqueue([job]);
      await waitForReceipts(1);
    });
  }

  it('exits with 1 if its token is rejected', async (t) => {
    const node = await fakeNode(t, (res) => json(res, 401, problem(401, 'unauthorized')));
    const { code, errors } = await (await startWorker(t, { NODES: node.url })).worker.ended;
    assert.equal(code, 1);
    assert.match(errors, /HTTP Error 401/);
  });
});

it("the manual's Python programs start a worker only under the __main__ guard", () => {
  const pages = ['docs/reference/python.md', 'docs/build/events.md'];
  const examples = pages.flatMap((page) => examplesOf(textOf(page)));
  const workers = examples.filter(({ text }) => /^from replicated_log .*\.consume\(/ms.test(text));
  assert(workers.length > 0);
  for (const { text } of workers) assert.doesNotMatch(text, /^\S.*\.consume\(/m);
});

it('async handlers share an httpx client with fewer connections than handlers', {
  skip,
}, async (t) => {
  const program = `
import httpx, sys, threading
from replicated_log import Log
client, stop, attempts = httpx.AsyncClient(limits=httpx.Limits(max_connections=2), timeout=60), threading.Event(), []
async def handle(entry):
    (await client.get(sys.argv[1] + "/health")).raise_for_status()
    attempts.append(entry["attempt"])
    if len(attempts) == 60: stop.set()
log = Log(sys.argv[1])
log.append(["job"] * 60)
log.consume("jobs", handle, concurrency=8, stop=stop)
print(set(attempts))`;
  const { url } = await startRecovered(t, []);
  assert.equal(await runPython(t, ['-c', program, url], {}).succeeded(), '{1}\n');
});

it("the manual's pytest fixture gives each test an empty log, despite DATA_DIR", {
  skip,
}, async (t) => {
  const folder = newDirectory(t);
  const words = programOf('cli').command.map((word) => `'${word}'`);
  const script = `#!/bin/sh\nexec ${words.join(' ')} "$@"\n`;
  writeFileSync(join(folder, 'replicated-log'), script, { mode: 0o755 });
  const tests = `${findExample('pytest')}\n\ndef test_is_empty(log):\n    assert log.read() == []\n`;
  writeFileSync(join(folder, 'test_jobs.py'), tests);
  const settings = { PATH: `${folder}:${process.env.PATH}`, DATA_DIR: join(folder, 'data') };
  const { output } = await runPython(
    t,
    ['-m', 'pytest', '-q', `--rootdir=${folder}`, folder],
    settings,
  ).ended;
  assert.match(output, /^2 passed/m);
});
