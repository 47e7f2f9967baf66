/** Concurrent reads of the JavaScript client in a browser, which cannot stream a request. */
import assert from 'node:assert/strict';
import { describe, type TestContext } from 'node:test';
import { clientOf } from '../../harness/sdk/client/support.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { FILLED_LENGTH, fillForReads } from '../../harness/support/read-kinds.ts';
import { DEADLINE_MS } from '../../harness/support/wait.ts';
import { browserTest, MOCKED, open, skip } from '../../harness/ui/browser/browser.ts';
import { bundle } from './bundle.ts';
import { startByPath } from './proxy.ts';

const READ_TOKEN = 'r'.repeat(32);
const API_TOKEN = 'a'.repeat(32);
const CLUSTER_TOKEN = 'c'.repeat(32);
const HTML = '<!doctype html><link rel="icon" href="data:,">';
const NEXT_SEQ = FILLED_LENGTH + 1;
/** Relative to `src/`, as `bundle` requires. */
const READ_KINDS = '../harness/support/read-kinds.ts';

/** Defines `log`, and functions that use it. */
const buildProgram = (url: string) => `import { ReplicatedLogClient } from './client.ts';
import { readConcurrently, readSingly } from '${READ_KINDS}';
const connect = () => new ReplicatedLogClient({ nodes: ['${url}'], token: '${READ_TOKEN}' });
globalThis.log = connect();
globalThis.singly = () => readSingly(connect);
globalThis.concurrently = () => readConcurrently(log);
globalThis.waitForNext = (signal) => log.read({ from: ${NEXT_SEQ}, minSeq: ${NEXT_SEQ}, waitMs: ${2 * DEADLINE_MS}, signal });
`;

async function startFilled(t: TestContext) {
  const env = { READ_TOKEN, API_TOKEN, CLUSTER_TOKEN };
  const s1 = await processes.startSecondary(t, env);
  const master = await processes.startMaster(t, [s1.port], env);
  const writer = clientOf([master], { token: API_TOKEN });
  await fillForReads(writer);
  return { master, s1, writer };
}

async function openReader(t: TestContext, pageUrl: string, nodeUrl: string) {
  const page = await open(
    t,
    { url: pageUrl },
    { tolerated: /Failed to load resource|blocked by CORS/ },
  );
  await page.evaluate(await bundle(buildProgram(nodeUrl)));
  // A client shares requests only after a response from a node.
  await page.evaluate('log.get(3)');
  return page;
}

type Page = Awaited<ReturnType<typeof openReader>>;

/** Asserts that concurrent reads agree with single reads, and counts their requests. */
async function compareReads(page: Page) {
  const expected = await page.evaluate('singly()');
  const singles = page.requests.splice(0).length;
  assert.deepEqual(await page.evaluate('concurrently()'), expected);
  const posts = page.requests.filter((request) => /^POST .*\/reads$/.test(request)).length;
  return { singles, posts, all: page.requests.length };
}

async function assertShared(page: Page): Promise<void> {
  const counts = await compareReads(page);
  assert(counts.posts > 0 && counts.all < 0.6 * counts.singles, JSON.stringify(counts));
}

describe('concurrent reads in a browser', { skip }, () => {
  browserTest('share a request at the same origin', async (t) => {
    const { master } = await startFilled(t);
    const { url } = await startByPath(t, { master }, HTML);
    await assertShared(await openReader(t, url, `${url}/master`));
  });

  browserTest('share a request at another origin, with READ_TOKEN', async (t) => {
    const { master, s1 } = await startFilled(t);
    // The master allows the origin of its secondary. Unlike the web UI, this page has no CSP.
    await assertShared(await openReader(t, `${s1.url}/livez`, master.url));
  });

  for (const origin of ['the same', 'another']) {
    browserTest(`fall back if a proxy at ${origin} origin blocks the route`, async (t) => {
      const { master, s1 } = await startFilled(t);
      const proxy = await startProxy(t, (path, res) => {
        if (!path.startsWith('/reads')) return master.url + path;
        res.writeHead(403, { [MOCKED]: 'proxy' }).end();
        return null;
      });
      const pageUrl = `${origin === 'another' ? s1.url : proxy.url}/livez`;
      const page = await openReader(t, pageUrl, proxy.url);
      assert((await compareReads(page)).posts > 0);
      const countPosts = async () => {
        page.requests.length = 0;
        await page.evaluate('Promise.all([log.get(3), log.get(4)])');
        return page.requests.filter((request) => request.startsWith('POST')).length;
      };
      await countPosts();
      assert.equal(await countPosts(), 0, 'the client avoids the route');
    });
  }

  browserTest('need one of the six connections, while five reads wait', async (t) => {
    const { master, writer } = await startFilled(t);
    const { url } = await startByPath(t, { master }, HTML);
    const page = await openReader(t, url, `${url}/master`);
    const expected = await page.evaluate('singly()');
    await page.evaluate('globalThis.waiting = []');
    for (let count = 0; count < 5; count += 1) {
      const outcomes = await page.evaluate('waiting.push(waitForNext()), concurrently()');
      assert.deepEqual(outcomes, expected);
    }
    await writer.append('late');
    const pages = await page.evaluate<{ messages: string[] }[]>('Promise.all(waiting)');
    assert.deepEqual(
      pages.flatMap(({ messages }) => messages),
      Array(5).fill('late'),
    );
  });

  browserTest('release their connection when the waiting reads are aborted', async (t) => {
    const { master } = await startFilled(t);
    const { url } = await startByPath(t, { master }, HTML);
    const page = await openReader(t, url, `${url}/master`);
    const readBesideWaiting = `(async () => {
      const controller = new AbortController();
      const waiting = Promise.allSettled([1, 2].map(() => waitForNext(controller.signal)));
      const { seq } = await log.get(3);
      controller.abort();
      return [seq, ...(await waiting).map(({ status }) => status)];
    })()`;
    for (let round = 0; round < 8; round += 1)
      assert.deepEqual(await page.evaluate(readBesideWaiting), [3, 'rejected', 'rejected']);
  });
});
