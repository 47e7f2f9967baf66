/** The Docker demo as users start it. `docker-variants.release.ts` has the less common ways. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { promisify } from 'node:util';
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
