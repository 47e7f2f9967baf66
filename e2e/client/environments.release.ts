/** A program gets the same results behind proxies, with a mocked `fetch`, with one connection and with fake timers. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { request as httpRequest, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { build } from 'esbuild';
import { ROOT } from '../../harness/manual/pages.ts';
import { type HasUrl, messages, request } from '../../harness/support/http/client.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { DEADLINE_MS } from '../../harness/support/wait.ts';
import type { Receipt } from '../../src/client.ts';

const { options } = await import(new URL('../../harness/support/bundle.mjs', import.meta.url).href);

const PROGRAM = join(ROOT, 'e2e/client/environments/program.mjs');
const CLIENT = join(ROOT, 'node_modules/.cache/environments/client.cjs');
const TOKEN = 'a-secret-of-clients';
/** A random UUID: version 4, with the variant of RFC 9562. */
const UUID = /^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/;

const numbered = (step: string) => Array.from({ length: 30 }, (_, index) => `${step} ${index}`);
const SEQUENTIAL = ['before', ...numbered('sequential')];
/** All messages that the program appends. */
const MESSAGES = [
  ...SEQUENTIAL,
  ...['concurrent', 'concurrent again', 'concurrent after sequential'].flatMap(numbered),
  'after',
  'last',
];

/** The environment of the program. */
interface Setup {
  /** The size of the connection pool of `fetch`. */
  readonly connections?: number;
  /** Jest's fake timers, or the APIs for `mock.timers` of `node:test`. */
  readonly timers?: 'jest' | readonly string[];
  /** By default timers are faked after the first append. */
  readonly fakesTimersBeforeImport?: boolean;
  readonly mock?: { readonly otherPaths: number | 'throw'; readonly readsBodyFirst?: boolean };
}

/** The output of the program. */
interface Result {
  readonly receipts: readonly (Receipt & { readonly message: string })[];
  /** The errors that `onRetry` received. */
  readonly retries: readonly string[];
  /** The appends that the `fetch` mock received. */
  readonly requests: readonly {
    readonly body: { readonly message: string };
    readonly headers: Readonly<Record<string, string>>;
  }[];
}

/** Bundles the client as CommonJS, which Jest loads. */
async function bundleClient(): Promise<void> {
  const entryPoints = [join(ROOT, 'src/client.ts')];
  await build({ ...options, entryPoints, format: 'cjs', outfile: CLIENT });
}

let bundling: Promise<void> | undefined;

/** Runs the program, which must exit with code 0. */
async function runProgram({ url }: HasUrl, setup: Setup = {}): Promise<Result> {
  bundling ??= bundleClient();
  await bundling;
  const argument = JSON.stringify({ ...setup, client: CLIENT, url, token: TOKEN });
  const args = ['--no-warnings', PROGRAM, argument];
  const child = spawn(process.execPath, args, { env: {}, timeout: DEADLINE_MS });
  const [[code], stdout, stderr] = await Promise.all([
    once(child, 'close'),
    text(child.stdout),
    text(child.stderr),
  ]);
  const lastStep = stderr.slice(Math.max(0, stderr.lastIndexOf('appending ')));
  // Node exits with 13 when a top-level `await` can never settle.
  assert(code !== null && code !== 13, `the program hangs: ${lastStep}`);
  assert(code === 0, `the program exits with ${code}: ${lastStep}`);
  return JSON.parse(stdout);
}

/** Asserts that each message is in the log once, at the position of its receipt, and that no retry was reported. */
function assertAppended({ receipts, retries }: Result, log: readonly string[]): void {
  assert.deepEqual(log.toSorted(), MESSAGES.toSorted());
  assert.deepEqual(log.slice(0, SEQUENTIAL.length), SEQUENTIAL);
  assert.equal(receipts.length, MESSAGES.length);
  for (const { message, seq, status, count, w, acked, pending, isDuplicate } of receipts) {
    assert.equal(log[seq - 1], message);
    assert.deepEqual(
      { status, count, w, acked, pending, isDuplicate },
      {
        status: 'acknowledged',
        count: 1,
        w: 1,
        acked: ['master'],
        pending: [],
        isDuplicate: false,
      },
    );
  }
  assert.deepEqual(retries, []);
}

/** Runs the program against a real node, optionally through a proxy. */
async function checkWithNode(
  t: TestContext,
  setup: Setup,
  proxy?: (node: HasUrl) => Promise<HasUrl>,
) {
  const node = await startRecovered(t, []);
  const result = await runProgram((await proxy?.(node)) ?? node, setup);
  assertAppended(result, await messages(node));
}

/** Runs the program against the mock. The node only detects requests that bypass the mock. */
async function checkWithMock(t: TestContext, setup: Setup): Promise<void> {
  const node = await startRecovered(t, []);
  const result = await runProgram(node, setup);
  assert.deepEqual(await messages(node), []);
  const log = result.requests.map(({ body }) => body.message);
  assertAppended(result, log);
  for (const { message, seq, key } of result.receipts) {
    const { body, headers } = result.requests[seq - 1] ?? assert.fail();
    assert.deepEqual(body, { message, w: 1 });
    assert.equal(headers['content-type'], 'application/json');
    assert.equal(headers['idempotency-key'], `"${key}"`);
    assert.equal(headers.authorization, `Bearer ${TOKEN}`);
    assert.match(headers.prefer ?? '', /^wait=\d+$/);
  }
}

/** Forwards a request, and sends the response only when it is complete. */
function forwardBuffered(url: string, res: ServerResponse): null {
  const { method, headers } = res.req;
  const upstream = httpRequest(url, { method, headers }, (response) => {
    buffer(response).then(
      (body) => res.writeHead(response.statusCode ?? 502, response.headers).end(body),
      () => res.destroy(),
    );
  });
  upstream.on('error', () => res.destroy());
  res.on('close', () => upstream.destroy());
  res.req.pipe(upstream);
  return null;
}

/** What a proxy does with a request for a path that it does not allow. */
const REJECTIONS: Record<string, (res: ServerResponse) => void> = {
  'returns 401': (res) => res.writeHead(401, { 'www-authenticate': 'Basic realm="proxy"' }).end(),
  'returns 403': (res) => res.writeHead(403).end(),
  'returns 404': (res) => res.writeHead(404).end(),
  'returns 200 with HTML': (res) =>
    res.writeHead(200, { 'content-type': 'text/html' }).end('<!doctype html>\n<h1>Sign in</h1>\n'),
  'closes the connection': (res) => res.destroy(),
  'never responds': () => {},
};

const ALL_MOCK_TIMERS = ['setTimeout', 'setInterval', 'setImmediate', 'Date'];
const FAKE_TIMERS: Record<string, Setup> = {
  'the setTimeout mock of node:test': { timers: ['setTimeout'] },
  'the setInterval mock of node:test': { timers: ['setInterval'] },
  'the mock timers of node:test except setImmediate, enabled before the import': {
    timers: ['setTimeout', 'setInterval', 'Date'],
    fakesTimersBeforeImport: true,
  },
  "Jest's fake timers": { timers: 'jest' },
  "Jest's fake timers, enabled before the import": {
    timers: 'jest',
    fakesTimersBeforeImport: true,
  },
};

describe('a program appends sequentially and concurrently, and exits', { concurrency: 4 }, () => {
  for (const [name, reject] of Object.entries(REJECTIONS)) {
    it(`behind a proxy that ${name} except for /messages, /health and /members`, (t) =>
      checkWithNode(t, {}, (node) =>
        startProxy(t, (path, res) => {
          if (/^\/(?:messages|health|members)\b/.test(path)) return node.url + path;
          reject(res);
          return null;
        }),
      ));
  }

  it('behind a proxy that buffers requests', (t) =>
    checkWithNode(t, {}, (node) => startProxy(t, node, { buffersRequest: true })));

  it('behind a proxy that buffers responses', (t) =>
    checkWithNode(t, {}, (node) =>
      startProxy(t, (path, res) => forwardBuffered(node.url + path, res)),
    ));

  it('with a connection pool of one', (t) => checkWithNode(t, { connections: 1 }));

  for (const otherPaths of ['throw', 404, 500, 501] as const) {
    const name = otherPaths === 'throw' ? 'throws' : `returns ${otherPaths}`;
    it(`with a fetch mock that ${name} except for /messages`, (t) =>
      checkWithMock(t, { mock: { otherPaths } }));
  }

  it('with a fetch mock that reads the whole body of every request', (t) =>
    checkWithMock(t, { mock: { otherPaths: 404, readsBodyFirst: true } }));

  for (const [name, setup] of Object.entries(FAKE_TIMERS)) {
    it(`with ${name}`, (t) => checkWithNode(t, setup));
  }

  it('with all mock timers of node:test and a fetch mock', (t) =>
    checkWithMock(t, { timers: ALL_MOCK_TIMERS, mock: { otherPaths: 'throw' } }));

  it("with Jest's fake timers and a fetch mock", (t) =>
    checkWithMock(t, { timers: 'jest', mock: { otherPaths: 'throw' } }));
});

describe('each append of a program', () => {
  it('has a distinct UUID as receipt.key', async (t) => {
    const { receipts } = await runProgram(await startRecovered(t, []));
    for (const { key } of receipts) assert.match(key, UUID);
    assert.equal(new Set(receipts.map(({ key }) => key)).size, MESSAGES.length);
  });

  it('is observed by append_duration_seconds', async (t) => {
    const node = await startRecovered(t, []);
    await runProgram(node);
    const { body } = await request(`${node.url}/metrics`);
    const counts = [...body.matchAll(/^\w*append_duration_seconds_count\S* (\d+)$/gm)];
    const total = counts.reduce((sum, [, count]) => sum + Number(count), 0);
    assert.equal(total, MESSAGES.length);
  });
});
