/** The tarball in a production build of a Next.js application: next-app/. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { packedTarball } from '../../harness/deploy/tarball.ts';
import { ROOT } from '../../harness/manual/pages.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { USER_ENV } from '../../harness/support/user-env.ts';
import { waitFor } from '../../harness/support/wait.ts';

const ENV = {
  ...USER_ENV,
  NEXT_TELEMETRY_DISABLED: '1',
};
const NPM_OPTIONS = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund'];
const NEXT = [process.execPath, 'node_modules/.bin/next'];
/** On a busy machine, the installation takes longer than the default timeout of a command. */
const COMMAND_MS_MAX = 600_000;
const BOOKED = { type: 'booked', seat: 'a1' };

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
  const build = start([...NEXT, 'build'], { LOG_URL: `http://127.0.0.1:${await freePort()}` });
  await build.succeeded();

  const master = await processes.startRecovered(suite, []);
  const port = String(await freePort());
  const server = start([...NEXT, 'start', '-H', '127.0.0.1', '-p', port], { LOG_URL: master.url });
  await waitFor('Next.js to listen', () => server.output.includes('Ready'));
  const call = async (path: string, body?: unknown) => {
    const request = body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(`http://127.0.0.1:${port}${path}`, request);
    assert.equal(response.status, 200, server.errors);
    return response.json();
  };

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

  const render = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`)).text();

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
});
