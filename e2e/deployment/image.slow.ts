/**
 * Tests the image's labels and health check, and that every manifest starts an existing command.
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { listen } from '../../harness/server/http/listen.ts';
import { serveSecondary } from '../../harness/server/replication/secondary-server.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { isInDepth } from '../../harness/support/depth.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { assertStatus, request } from '../../harness/support/http/client.ts';
import { startMaster, startSecondary } from '../../harness/support/nodes/local.ts';
import { freePorts } from '../../harness/support/nodes/port.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { COMMANDS } from '../../src/lib/cli/main.ts';

describe('the image', () => {
  it('is labelled with its version, commit and repository URL, without credentials', (t) => {
    const checkout = newDirectory(t);
    const { HOME, PATH } = process.env;
    const env = { HOME, PATH: `${checkout}:${PATH}`, IMAGE: 'log:2', API: '1.44' };
    const run = (program: string, ...args: string[]) =>
      execFileSync(program, args, { cwd: checkout, encoding: 'utf8', env });
    // A fake docker that reports its API version, and prints the build arguments and HEALTHCHECK
    // line.
    const docker = '[ "$1" = build ] || exec echo $API; echo "$@" >&3; grep ^HEALTHCHECK "$4" >&3';
    fs.writeFileSync(join(checkout, 'docker'), `#!/bin/sh\n${docker}\n`, { mode: 0o755 });
    for (const path of ['Dockerfile', 'package.json', 'deploy/image.sh']) {
      fs.cpSync(join(ROOT, path), join(checkout, path));
    }
    run('git', 'init', '--quiet');
    run('git', 'add', '.');
    const author = ['-c', 'user.name=a', '-c', 'user.email=a@example.org'];
    run('git', ...author, 'commit', '--quiet', '--message=All');
    run('git', 'remote', 'add', 'origin', 'https://me:secret@example.org/log.git');

    const built = () => run('sh', '-c', 'deploy/image.sh 3>&1 >/dev/null').split('\n');
    const labels = (revision: string) =>
      Object.entries({
        version: JSON.parse(textOf('package.json')).version,
        revision,
        source: 'https://example.org/log.git',
      }).map(([name, value]) => `--label=org.opencontainers.image.${name}=${value}`);
    const commit = run('git', 'rev-parse', 'HEAD').trim();
    const expected = (revision: string) => `--tag log:2 ${labels(revision).join(' ')} .`;
    const [command, healthCheck = ''] = built();
    assert(command?.endsWith(expected(commit)));
    fs.appendFileSync(join(checkout, 'package.json'), '\n');
    assert(built()[0]?.endsWith(expected(`${commit}-dirty`)));

    // Docker before 25 fails to build with this option.
    const option = ' --start-interval=1s';
    assert(healthCheck.includes(option));
    for (const api of ['1.41', '1.43', '5.4.0']) {
      env.API = api;
      assert.equal(built()[1], healthCheck.replace(option, ''), api);
    }
    for (const api of ['1.45', '1.51']) {
      env.API = api;
      assert.equal(built()[1], healthCheck, api);
    }
  });

  it('is healthy when /readyz returns 200, and unhealthy when the node is down', async (t) => {
    const [, text = ''] = textOf('Dockerfile').match(/^HEALTHCHECK .*?CMD (\[.*?\])$/ms) ?? [];
    const line: string[] = JSON.parse(text.replaceAll('\\\n', ''));
    let status = 200;
    const server = createServer((req, res) =>
      res.writeHead(req.url === '/readyz' ? status : 404).end(),
    );
    const PORT = String(await listen(t, server));
    const check = async () => (await new CommandRun(t, line, { PORT }).ended).code;
    assert.equal(await check(), 0);
    // Outside the image, /app/deploy/image/not-ready.ts does not exist, so the check fails.
    status = 503;
    assert.equal(await check(), 1);
    server.close();
    assert.equal(await check(), 1);
  });

  if (isInDepth) {
    describe('with a node that is not ready', { concurrency: true }, () => {
      /** Runs the whole health check against the node at this port; resolves with its exit code. */
      async function healthCheck(t: TestContext, port: number, TMPDIR = newDirectory(t)) {
        const [, text = ''] = textOf('Dockerfile').match(/^HEALTHCHECK .*?CMD (\[.*?\])$/ms) ?? [];
        const json = text.replaceAll('\\\n', '').replaceAll('/app/', `${join(ROOT, '.')}/`);
        const [, ...args]: string[] = JSON.parse(json);
        const line = [process.execPath, ...args];
        const env = { PORT: String(port), TMPDIR, NODE_V8_COVERAGE: '' };
        const { code, errors } = await new CommandRun(t, line, env).ended;
        assert.doesNotMatch(errors, /Error/);
        return code;
      }

      it('is healthy while no master has contacted it, and /readyz stays 503', async (t) => {
        const node = await startSecondary(t);
        assert.equal(await healthCheck(t, node.port), 0);
        await assertStatus('503 not-ready', request(`${node.url}/readyz`));
      });

      it('is healthy on a read-only file system too', async (t) => {
        const node = await startSecondary(t);
        assert.equal(await healthCheck(t, node.port, join(newDirectory(t), 'missing')), 0);
      });

      it('is unhealthy from the first contact of a master until it has caught up', async (t) => {
        const node = await serveSecondary(t);
        const port = Number(new URL(node.url).port);
        const check = healthCheck(t, port);
        await waitFor('the check to watch the node', () => node.requestedPaths.includes('/health'));
        node.feed(1, 1, ['a'], { epochs: [{ epoch: 1, writer: '', firstSeq: 1 }], committed: 2 });
        assert.equal(await check, 1);
        assert.equal(await healthCheck(t, port), 1);
        node.feed(1, 2, ['b']);
        assert.equal(await healthCheck(t, port), 0);
      });

      it('continues the wait of an earlier check, unless the node has restarted', async (t) => {
        const node = await serveSecondary(t);
        const port = Number(new URL(node.url).port);
        const directory = newDirectory(t);
        const polls = async () => {
          const before = node.requestedPaths.length;
          assert.equal(await healthCheck(t, port, directory), 0);
          return node.requestedPaths.slice(before).filter((path) => path === '/health').length;
        };
        const marker = join(directory, `replicated-log-isolated-${port}`);
        fs.writeFileSync(marker, 'an earlier bootId');
        fs.utimesSync(marker, 0, 0);
        assert((await polls()) > 1);
        assert.equal(await polls(), 1);
      });

      it('is healthy as a fixed master only while no secondary has responded', async (t) => {
        const first = await freePorts(4);
        const alone = await startMaster(t, [first, first + 1]);
        const secondary = await startSecondary(t);
        const ports = [secondary.port, first + 1, first + 2, first + 3];
        const withoutQuorum = await startMaster(t, ports);
        const checks = [alone, withoutQuorum].map(({ port }) => healthCheck(t, port));
        assert.deepEqual(await Promise.all(checks), [0, 1]);
      });
    });
  }

  it('has every command that the Dockerfile and the manifests start', () => {
    const manifests = fs
      .readdirSync(join(ROOT, 'deploy'), { recursive: true, encoding: 'utf8' })
      .filter((path) => path.endsWith('.yml') || path.endsWith('.yaml'))
      .map((path) => join('deploy', path));
    const started = ['docker-compose.yml', 'docker-compose.failover.yml', ...manifests].flatMap(
      (path) => [...textOf(path).matchAll(/^\s+(?:command|args): \[([^,\]]+)\]$/gm)],
    );
    const [, defaultCommand] = textOf('Dockerfile').match(/^CMD \["(.*)"\]$/m) ?? [];
    const names = [defaultCommand, ...started.map(([, name]) => name)];
    assert(names.length > 6);
    const known = COMMANDS.map(({ name }) => name);
    for (const name of names) assert(known.includes(name ?? ''), name);
  });
});
