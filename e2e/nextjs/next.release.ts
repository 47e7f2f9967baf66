/** The tarball in the Next.js applications of next-app/: two production builds, and `next dev`. */
import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it, type TestContext } from 'node:test';
import { packedTarball } from '../../harness/deploy/tarball.ts';
import { findExcerpt } from '../../harness/manual/excerpts.ts';
import { ROOT } from '../../harness/manual/pages.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { USER_ENV } from '../../harness/support/user-env.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';

const ENV = {
  ...USER_ENV,
  NEXT_TELEMETRY_DISABLED: '1',
};
const NPM_OPTIONS = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund'];
const NEXT = [process.execPath, 'node_modules/.bin/next'];
/** On a busy machine, the installation takes longer than the default timeout of a command. */
const COMMAND_MS_MAX = 600_000;
const BOOKED = { type: 'booked', seat: 'a1' };
/** After an edit, the browser requests the page again with these headers. */
const HOT_RELOAD = { rsc: '1', 'next-hmr-refresh': '1' };
/** What `countLikes` returns after each of three likes, and what a cache of it returns. */
const CURRENT = ['1,1,1', '2,2,2', '3,3,3'];
const CACHED = ['1,1,1', '1,1,1', '1,1,1'];

it('a Next.js application that has installed the tarball', async (suite) => {
  const project = newDirectory(suite);
  const start = (command: string[], env = {}) => {
    const line = ['sh', '-c', 'cd "$0" && exec "$@"', project, ...command];
    return new CommandRun(suite, line, { ...ENV, ...env }, COMMAND_MS_MAX);
  };
  cpSync(join(ROOT, 'e2e/nextjs/next-app'), project, { recursive: true });
  await start(['npm', 'ci', ...NPM_OPTIONS]).succeeded();
  await start(['npm', 'install', '--no-save', ...NPM_OPTIONS, await packedTarball()]).succeeded();
  // No node runs during the build.
  const build = async (app: string) =>
    start([...NEXT, 'build', app], { LOG_URL: `http://127.0.0.1:${await freePort()}` }).succeeded();
  await build('.');

  const master = await processes.startRecovered(suite, []);
  const serve = async (command: 'start' | 'dev', app: string, env = {}) => {
    const port = String(await freePort());
    const line = [...NEXT, command, app, '-H', '127.0.0.1', '-p', port];
    const server = start(line, { LOG_URL: master.url, ...env });
    await waitFor('Next.js to listen', () => server.output.includes('Ready'));
    const url = `http://127.0.0.1:${port}`;
    const render = async (path: string, headers = {}) =>
      (await fetch(url + path, { headers })).text();
    return { server, url, render };
  };
  const { server, url, render } = await serve('start', '.');
  const log = new ReplicatedLogClient({ nodes: [master.url], signal: suite.signal });
  const call = async (path: string, body?: unknown) => {
    const request = body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(url + path, request);
    assert.equal(response.status, 200, server.errors);
    return response.json();
  };

  /** Starts a further server, whose client has an open stream of reads. */
  const serveBusy = async (t: TestContext, command: 'start' | 'dev', app: string) => {
    t.after(() => busy.server.child.kill() && busy.server.ended);
    const proxy = await startProxy(t, master);
    // The steady reads are never concurrent, so only a stream has them in its body.
    let isStreaming = false;
    proxy.server.on('request', (req) =>
      req.on('data', (chunk) => {
        isStreaming ||= chunk.includes('tags=steady');
      }),
    );
    const busy = await serve(command, app, { LOG_URL: proxy.url, READ_STEADILY: '1' });
    /** Renders a path three times, each after a further like. */
    return async (path: string, post: string, headers = {}) => {
      const pages: string[] = [];
      for (const _ of [1, 2, 3]) {
        await call('/likes', post);
        isStreaming = false;
        await waitFor('a read on a stream', () => isStreaming);
        pages.push(await busy.render(path, headers));
      }
      const list = (label: string) =>
        pages.map((page) => new RegExp(`${label} (\\d,\\d,\\d)`).exec(page)?.[1]);
      return { cached: list('cached'), current: list('current') };
    };
  };

  await suite.test(
    "starts its worker before any request, with the manual's instrumentation",
    async () => {
      const excerpt = findExcerpt('docs/reference/client.md', 'Next.js');
      assert(readFileSync(join(project, 'instrumentation.js'), 'utf8').endsWith(excerpt));
      await waitFor('the consumer', async () => (await log.consumers()).length === 1);
    },
  );

  await suite.test('appends in a route', async () => {
    assert.deepEqual(await call('/seats', BOOKED), { seq: 1 });
  });

  await suite.test(
    'reads the result of the worker that its instrumentation has started',
    async () => {
      await waitFor('the result', async () => ((await call('/seats')) as unknown[]).length === 2);
      assert.deepEqual(await call('/seats'), [BOOKED, { type: 'mailed', seat: 'a1' }]);
    },
  );

  await suite.test('recognizes the ConflictError of a client from another bundle', async () => {
    assert.deepEqual(await call('/seats', BOOKED), { error: 'taken', isSameClass: false });
  });

  await suite.test('recognizes the InvalidEventError of another bundle', async () => {
    assert.deepEqual(await call('/seats', { type: 'unknown' }), { error: 'invalid' });
  });

  await suite.test('calls a node from middleware', async () => {
    assert.deepEqual(await call('/middleware'), { runtime: 'edge', role: 'master' });
  });

  await suite.test('appends and reads in the edge runtime', async () => {
    assert.deepEqual(await call('/edge', 7), { runtime: 'edge', messages: ['7'] });
  });

  await suite.test('renders a page that loads an entity for each request', async () => {
    for (const count of [1, 2]) {
      await call('/likes', 'home');
      assert.match(await render('/post'), new RegExp(`<p>${count} likes`));
    }
  });

  await suite.test('renders a page that calls the master for each request', async () => {
    assert.match(await render('/consumers'), /<p>tickets/);
  });

  await suite.test(
    'runs commands during and after a static render that loads their entity',
    async () => {
      await Promise.all([render('/post/new'), call('/likes', 'new')]);
      assert.deepEqual(await call('/likes', 'new'), { state: 2, version: 2 });
    },
  );

  await suite.test("reads the current log under fetchCache = 'force-cache'", async () => {
    for (const count of [1, 2, 3]) {
      await call('/likes', 'forced');
      assert.equal(await call('/forced', 'forced'), count);
    }
  });

  await suite.test('beside a stream of reads', async (t) => {
    const renderLikes = await serveBusy(t, 'start', '.');

    await t.test('renders a page for each request, apart from unstable_cache', async () => {
      assert.deepEqual(await renderLikes('/busy', 'dynamic'), { cached: CACHED, current: CURRENT });
    });

    await t.test("reads the current log under fetchCache = 'force-cache'", async () => {
      assert.deepEqual((await renderLikes('/busy/forced?post=cache', 'cache')).current, CURRENT);
    });

    for (const [kind, path] of [
      ['page', '/busy/page'],
      ['route', '/busy/route/count'],
    ] as const) {
      await t.test(`ends the static render of a ${kind}, instead of storing it`, async () => {
        const { current } = await renderLikes(path, kind);
        // Next.js returns 500 if it finds only at run time that a path is dynamic.
        assert.deepEqual(current, [undefined, undefined, undefined]);
      });
    }
  });

  await suite.test('builds with cacheComponents, and renders for each request', async () => {
    await build('cache-components');
    const app = await serve('start', 'cache-components');
    for (const count of [1, 2]) {
      await call('/likes', 'cached');
      const page = await app.render('/');
      for (const result of [`load: ${count}`, `read: ${count}`, 'decide: null'])
        assert.match(page, new RegExp(`<p>${result}</p>`));
    }
  });

  await suite.test("renders all but 'use cache' anew, beside a stream of reads", async (t) => {
    const renderLikes = await serveBusy(t, 'start', 'cache-components');
    for (const post of ['built', 'unbuilt'])
      assert.deepEqual(await renderLikes(`/busy/${post}`, post), {
        cached: CACHED,
        current: CURRENT,
      });
  });

  await suite.test('gives a worker and a page the current state after a hot reload', async (t) => {
    const dev = await serve('dev', 'hot-reload');
    // `SIGKILL` would leave the server's child process running.
    t.after(() => dev.server.child.kill() && dev.server.ended);
    const listCounts = async () => (await log.read({ tags: ['counted'] })).messages;
    const like = async (version: string, count: number) => {
      await call('/likes', 'reloaded');
      await waitFor('the job', async () => (await listCounts()).length === count);
      assert.equal((await listCounts()).at(-1), `${version}: loaded ${count}, fetched ${count}`);
      assert.match(await dev.render('/', HOT_RELOAD), new RegExp(`${version}: ${count} likes`));
    };
    assert.match(await dev.render('/'), /old: 0 likes/);
    await like('old', 1);
    const page = join(project, 'hot-reload/app/page.js');
    writeFileSync(page, readFileSync(page, 'utf8').replace("'old'", "'new'"));
    await waitFor('the reload', async () => /new: 1 likes/.test(await dev.render('/', HOT_RELOAD)));
    for (const count of [2, 3]) await like('new', count);
  });

  await suite.test(
    'renders the current state in hot reloads, beside a stream of reads',
    async (t) => {
      const renderLikes = await serveBusy(t, 'dev', 'hot-reload');
      assert.deepEqual((await renderLikes('/busy/dev', 'dev', HOT_RELOAD)).current, CURRENT);
    },
  );
});
