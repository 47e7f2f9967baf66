/** The nodes of the image and of `make up` start from Node's compile cache. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { promisify } from 'node:util';
import { freePorts } from '../support/nodes/port.ts';
import { waitFor } from '../support/wait.ts';
import { Checkout } from './checkout.ts';
import { skip as noDocker } from './docker-clone.ts';

const noTypeScript = !Reflect.get(process.features, 'typescript') && 'needs Node 22.18 or later';

function runDocker(...args: string[]) {
  return promisify(execFile)('docker', args, { maxBuffer: 16 * 1024 * 1024 });
}

/**
 * Asserts that a node has loaded all its modules from the cache.
 * @param output its stderr with NODE_DEBUG_NATIVE=COMPILE_CACHE
 */
function assertStartedFromCache(output: string): void {
  const lines = output.split('\n');
  const misses = lines.filter((line) => /reading cache (?!.*success)|was rejected/.test(line));
  assert.deepEqual(misses, []);
  const linesOfStart = lines.filter((line) => line.includes('runtime/start.ts')).join('\n');
  assert.match(linesOfStart, /StrippedTypeScript .*success/);
  assert.match(linesOfStart, /was accepted/);
}

describe('the compile cache', { skip: process.platform === 'win32' }, () => {
  it('of `make up` is private to its user, and outlasts `make down`', {
    skip: noTypeScript,
  }, async (t) => {
    const checkout = new Checkout();
    t.after(() => checkout.remove());
    fs.unlinkSync(join(checkout.path, 'node_modules'));
    const settings = { PORT_BASE: String(await freePorts(3)), WITHOUT: 's2' };
    await checkout.up(settings);
    await checkout.cluster(['down']);
    const state = join(checkout.path, '.cluster');
    assert.equal(fs.statSync(join(state, 'compile-cache')).mode & 0o777, 0o700);

    await checkout.up({ ...settings, NODE_DEBUG_NATIVE: 'COMPILE_CACHE' });
    for (const log of ['master.log', 's1.log'])
      assertStartedFromCache(fs.readFileSync(join(state, log), 'utf8'));
  });

  it('is built into the image', { skip: noDocker }, async (suite) => {
    const image = `replicated-log-cache-${process.pid}`;
    await runDocker('build', '--quiet', '--tag', image, '.');
    suite.after(() => runDocker('rmi', image));
    const run = ['run', '--network=none', '--read-only'];

    for (const uid of [1000, 1234]) {
      await suite.test(`serves uid ${uid} on a read-only file system`, async (t) => {
        const options = ['--detach', `--user=${uid}`, '--env=NODE_DEBUG_NATIVE=COMPILE_CACHE'];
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
