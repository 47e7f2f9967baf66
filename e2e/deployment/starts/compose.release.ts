/** The row of `make up` in the table of starts, and its updates, on a real Docker engine. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it, type TestContext } from 'node:test';
import { waitFor } from '../../../harness/support/wait.ts';
import { skip } from '../docker-clone.ts';
import { testComposeUpdates } from './docker-updates.ts';
import { createRealClone, docker } from './real-engine.ts';
import { assertSucceeded, testRow } from './table.ts';

const create = (t: TestContext) => createRealClone(t, 'up');

describe('make up in Docker', { skip }, () => {
  testRow({ create }, { isSample: true });
  testComposeUpdates(create);

  it('keeps a log in memory through a rebuild, also with a stopped master', async (t) => {
    const clone = await create(t);
    assertSucceeded(await clone.run('make up'));
    await clone.append('Kept');
    assert.doesNotMatch((await clone.run('make up')).output, /Updating/);
    for (const before of ['true', 'make stop NODE=master']) {
      assertSucceeded(await clone.run(`${before} && echo >>src/cli.ts && make up`));
      assert.deepEqual(await clone.read(), ['Kept'], before);
    }
  });

  it('has nodes that exit with 78 if a plain `docker compose up` would hide their log', async (t) => {
    const clone = await create(t);
    assertSucceeded(await clone.run('make up DATA_DIR=data'));
    await clone.append('Kept');
    assertSucceeded(await clone.run('make up && docker compose up -d'));
    await waitFor('the exit', async () =>
      (await clone.run('docker compose ps -a master')).output.includes('(78)'),
    );
    assert.match((await clone.run('docker compose logs master')).output, /\/data has a log/);
    assertSucceeded(await clone.run('make up DATA_DIR=data'));
    assert.deepEqual(await clone.read(), ['Kept']);
  });

  it('starts nothing if an override file publishes a port on every address', async (t) => {
    const clone = await create(t);
    const override = `services: { s1: { ports: ["${clone.otherPort}:8081"] } }`;
    const { errors } = await clone.run(`echo '${override}' >docker-compose.override.yml; make up`);
    assert.match(errors, /other than loopback, so set API_TOKEN/);
    assert.equal((await clone.run('docker compose ps -a -q')).output.trim(), '');
  });
});

describe('make acceptance in Docker', { skip }, () => {
  it('leaves the tagged images as they were', (t) => {
    // Docker lists images of the same second in any order.
    const listImages = () =>
      docker('images', '--filter=dangling=false', '--no-trunc', '--quiet').split('\n').sort();
    if (docker('images', '--quiet', 'replicated-log:latest') === '') {
      docker('build', '--quiet', '--tag', 'replicated-log', '.');
      t.after(() => docker('rmi', 'replicated-log'));
    }
    const before = listImages();
    execFileSync('make', ['acceptance', 'WHERE=docker'], { stdio: 'pipe' });
    assert.deepEqual(listImages(), before);
  });
});
