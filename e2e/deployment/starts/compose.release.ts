/** The row of `make up` in the table of starts, and its updates, on a real Docker engine. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it, type TestContext } from 'node:test';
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

  it('has a node name its unused volume after a plain `docker compose up`', async (t) => {
    const clone = await create(t);
    const commands = 'make up DATA_DIR=data && docker compose up -d --wait && docker compose logs';
    const { output } = await clone.run(commands);
    assert.match(output, /does not use the log in \/data; .*DATA_DIR=\/data/);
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
