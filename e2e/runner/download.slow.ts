/** The runner's download of the pinned Node, with the real npm and a mock registry. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { PINNED_NODE, PLATFORMS } from '../../harness/platforms/platforms.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { newDirectory } from '../../harness/support/directory.ts';

/** Starts a registry. With `env`, programs use it, and have empty caches. */
async function startRegistry(t: TestContext, respond: RequestListener) {
  const requests: unknown[] = [];
  const server = createServer(respond).on('request', ({ url }) => requests.push(url));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const home = newDirectory(t);
  const env = {
    HOME: home,
    XDG_CACHE_HOME: home,
    npm_config_registry: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    npm_config_update_notifier: 'false',
  };
  return { env, requests, cache: join(home, 'replicated-log') };
}

/** A package with a fake Node. `serve` returns it under any name, with its true hash. */
function createPackage(t: TestContext) {
  const cwd = newDirectory(t);
  const version = PINNED_NODE;
  fs.mkdirSync(join(cwd, 'package/bin'), { recursive: true });
  fs.writeFileSync(join(cwd, 'package/bin/node'), 'fake');
  fs.writeFileSync(join(cwd, 'package/package.json'), JSON.stringify({ name: 'fake', version }));
  const tarball = execFileSync('tar', ['-czf', '-', 'package'], { cwd });
  const integrity = `sha512-${createHash('sha512').update(tarball).digest('base64')}`;
  const serve: RequestListener = ({ url = '', headers }, response) => {
    const name = url.slice(1);
    const dist = { integrity, tarball: `http://${headers.host}/node.tgz` };
    const versions = { [version]: { name, version, dist } };
    const metadata = { name, versions, 'dist-tags': { latest: version } };
    response.end(name === 'node.tgz' ? tarball : JSON.stringify(metadata));
  };
  return { integrity, serve };
}

/** Starts the runner on Node 20, and asserts that a test passes on that same Node. */
async function passOnNode20(t: TestContext, env: NodeJS.ProcessEnv): Promise<CommandRun> {
  const node20 = await PLATFORMS['node-20.19']();
  const SCRIPT = join(newDirectory(t), 'script');
  fs.writeFileSync(SCRIPT, 'pass');
  const line = ['node', 'harness/runner/start.mjs', 'e2e/runner/fixtures/scripted.ts'];
  const run = new CommandRun(t, line, { ...node20.env, ...env, SCRIPT, EXPECTED_NODE: '20.19.0' });
  assert.match(await run.succeeded(), /^2 passed/m);
  return run;
}

describe('the download of the pinned Node', { concurrency: 2 }, () => {
  const failures: Record<string, RequestListener> = {
    'never responds': () => {},
    'closes the connection': ({ socket }) => socket.destroy(),
    'returns 503': (_, response) => response.writeHead(503).end(),
  };
  for (const [how, respond] of Object.entries(failures)) {
    it(`falls back without a retry if the registry ${how}`, async (t) => {
      const { env, requests } = await startRegistry(t, respond);
      const { output } = await passOnNode20(t, env);
      assert.match(output, /^Using Node 20.*registry is unreachable/);
      assert(requests.length <= 1, requests.join());
    });
  }

  it('is announced with its size and the way to opt out', async (t) => {
    const { env } = await startRegistry(t, (_, response) => response.writeHead(404).end());
    const { errors } = await passOnNode20(t, env);
    assert.match(errors, /^Downloading node-.* \d+ MB.*\n.*TEST_THIS_NODE=1/m);
  });

  it('sends no request with TEST_THIS_NODE=1', async (t) => {
    const { env, requests } = await startRegistry(t, createPackage(t).serve);
    await passOnNode20(t, { ...env, TEST_THIS_NODE: '1' });
    assert.deepEqual(requests, []);
  });

  it("discards a package that matches the registry's hash, but not the pinned one", async (t) => {
    const { env, cache } = await startRegistry(t, createPackage(t).serve);
    const { output } = await passOnNode20(t, env);
    assert.match(output, /does not match its pinned hash/);
    assert.deepEqual(fs.readdirSync(cache), []);
  });

  it('caches a package with the expected hash', async (t) => {
    const { integrity, serve } = createPackage(t);
    const { env, cache, requests } = await startRegistry(t, serve);
    const program = `import { downloadNode } from './harness/platforms/download.ts';
      await downloadNode('fake', '${PINNED_NODE}', { integrity: '${integrity}', isOptional: true });`;
    const line = [process.execPath, '--import=tsx', '--input-type=module', '-e', program];
    await new CommandRun(t, line, env).succeeded();
    assert.equal(fs.readFileSync(join(cache, `fake@${PINNED_NODE}/node`), 'utf8'), 'fake');
    requests.length = 0;
    await new CommandRun(t, line, env).succeeded();
    assert.deepEqual(requests, []);
  });
});
