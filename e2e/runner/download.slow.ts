/** The download of the pinned Node, with the real npm and a mock registry. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { PINNED_NODE } from '../../harness/platforms/platforms.ts';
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

/** Runs a statement that can use the exports of `download.ts` and `platforms.ts`. */
function run(t: TestContext, env: NodeJS.ProcessEnv, statement: string): CommandRun {
  const program = `import { downloadNode } from './harness/platforms/download.ts';
    import { openNode } from './harness/platforms/platforms.ts';
    ${statement};`;
  return new CommandRun(t, [process.execPath, '--input-type=module', '-e', program], env);
}

describe('the download of the pinned Node', {
  concurrency: 2,
  skip: process.platform !== 'linux',
}, () => {
  it("discards a package that matches the registry's hash, but not the pinned one", async (t) => {
    const { env, cache } = await startRegistry(t, createPackage(t).serve);
    const { code, errors } = await run(t, env, `await openNode('${PINNED_NODE}')`).ended;
    assert.equal(code, 1);
    assert.match(errors, /does not match its pinned hash/);
    assert.deepEqual(fs.readdirSync(cache), []);
  });

  it('caches a package with the expected hash', async (t) => {
    const { integrity, serve } = createPackage(t);
    const { env, cache, requests } = await startRegistry(t, serve);
    const download = `await downloadNode('fake', '${PINNED_NODE}', '${integrity}')`;
    await run(t, env, download).succeeded();
    assert.equal(fs.readFileSync(join(cache, `fake@${PINNED_NODE}/node`), 'utf8'), 'fake');
    requests.length = 0;
    await run(t, env, download).succeeded();
    assert.deepEqual(requests, []);
  });
});
