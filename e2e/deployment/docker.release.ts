/** The Docker demo as users start it. `docker-variants.release.ts` has the less common ways. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { promisify } from 'node:util';
import { findCommands } from '../../harness/deploy/kubernetes-manual.ts';
import {
  NEW_TOKEN,
  OLD_TOKEN,
  replaceTokens,
  waitForTokens,
} from '../../harness/deploy/named-tokens.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { assertStartedFromCache } from './compile-cache.ts';
import { appendAndRead, clone, requiresClusterToken, skip } from './docker-clone.ts';

function runDocker(...args: string[]) {
  return promisify(execFile)('docker', args, { maxBuffer: 16 * 1024 * 1024 });
}

describe('the Docker demo', { skip }, () => {
  it('starts with `docker compose up`, and make manages the same cluster', async (t) => {
    const { shell, nodes, cwd } = await clone(t);
    await shell('docker compose up -d --wait');
    await appendAndRead(nodes, 'Hello');
    assert(await requiresClusterToken(nodes[1]));
    assert.match(await shell('make up'), /^Resuming the existing log with 1 message\.$/m);
    assert.equal(fs.existsSync(join(cwd, '.env')), false, 'make up generates no second token');
    const lines = (await shell('make logs')).trim().split('\n');
    const times = lines.map((line) => line.slice(0, '12:34:56.789'.length));
    assert.deepEqual(times, times.toSorted());
    assert(
      lines.some((line) => /\bdebug s1 /.test(line)),
      'the logs include debug lines of s1',
    );
    await shell('make down');
  });

  for (const [start, file] of [
    ['make up WHERE=docker MORE_SECONDARIES=1', ''],
    [
      'docker compose -f docker-compose.failover.yml up -d --wait',
      '-f docker-compose.failover.yml',
    ],
  ] as const) {
    it(`revokes a named token in every container without a restart, after \`${start}\``, async (t) => {
      const { shell, cwd } = await clone(t);
      await shell(findCommands('deployment', 'With `make up` or Compose', 'mkdir'));
      fs.writeFileSync(join(cwd, '.env'), 'API_TOKEN=of-admins\nTOKENS_DIR=./tokens\nREADERS=1\n');
      replaceTokens(cwd, OLD_TOKEN);
      await shell(start);
      const inspect = () =>
        shell(
          `docker inspect -f '{{.State.StartedAt}} {{.NetworkSettings.Ports}}' $(docker compose ${file} ps -q)`,
        );
      const containers = await inspect();
      const ports = [...containers.matchAll(/127\.0\.0\.1 (\d+)/g)];
      const nodes = ports.map(([, port]) => `http://127.0.0.1:${port}`);
      assert.equal(nodes.length, file === '' ? 5 : 4);
      await waitForTokens(nodes, OLD_TOKEN, NEW_TOKEN);
      replaceTokens(cwd, NEW_TOKEN);
      await waitForTokens(nodes, NEW_TOKEN, OLD_TOKEN);
      assert.equal(await inspect(), containers);
      await shell('make down');
    });
  }
});

describe('the compile cache', { skip }, () => {
  it('is built into the image', async (suite) => {
    const image = `replicated-log-cache-${process.pid}`;
    await runDocker('build', '--quiet', '--tag', image, '.');
    suite.after(() => runDocker('rmi', image));
    const run = ['run', '--network=none', '--read-only'];

    for (const uid of [1000, 1234]) {
      await suite.test(`serves uid ${uid} on a read-only file system`, async (t) => {
        const variables = ['--env=NODE_DEBUG_NATIVE=COMPILE_CACHE', '--env=ALLOW_ANONYMOUS=true'];
        const options = ['--detach', `--user=${uid}`, ...variables];
        const container = (await runDocker(...run, ...options, image)).stdout.trim();
        t.after(() => runDocker('rm', '--force', container));
        const readLogs = () => runDocker('logs', container);
        await waitFor('the node to listen', async () =>
          (await readLogs()).stdout.includes('listening'),
        );
        assertStartedFromCache((await readLogs()).stderr);
      });
    }

    await suite.test('causes no warning if V8 flags make it unusable', async () => {
      const { stderr } = await runDocker(
        ...run,
        '--rm',
        image,
        '--no-opt',
        'src/cli.ts',
        '--version',
      );
      assert.equal(stderr, '');
    });
  });
});
