/** Updates of a running cluster, for the stand-in and for a real engine. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import type { Clone } from './clone.ts';
import { assertSucceeded } from './table.ts';

type Create = (t: TestContext) => Promise<Clone>;

export function testComposeUpdates(create: Create): void {
  testSecondLog(create);

  it('starts nothing if COMPOSE_FILE selects the other kind of cluster', async (t) => {
    const clone = await create(t);
    const settings = { COMPOSE_FILE: 'docker-compose.failover.yml' };
    const { code, errors } = await clone.start(settings, '.env', {});
    assert.notEqual(code, 0);
    assert.match(errors, /^COMPOSE_FILE selects the failover cluster: set FAILOVER=1/);
    assert.equal((await clone.run('docker compose ps -q')).output.trim(), '');
  });

  it('prints the message of a node that exits with 78', async (t) => {
    const { code, errors } = await (await create(t)).run('make up MAX_WAITING=none');
    assert.notEqual(code, 0);
    assert.match(errors, /^master exited with 78\. Its log:\nconfiguration: MAX_WAITING must be/m);
  });

  it('keeps a log in memory through a change of a setting on all nodes', async (t) => {
    const clone = await create(t);
    assertSucceeded(await clone.run('make up'));
    await clone.append('Kept');
    assertSucceeded(await clone.run('make up LOG_LEVEL=warn'));
    assert.deepEqual(await clone.read(), ['Kept']);
  });
}

export function testSwarmUpdates(create: Create): void {
  testSecondLog(create);

  it('fails at the first node without its image, and the next run repairs that node', async (t) => {
    const clone = await create(t);
    assertSucceeded(await clone.start({ DATA_DIR: 'data' }, '.env', {}));
    await clone.append('Kept');
    // With a name on 127.0.0.1, the engine contacts no other registry.
    const IMAGE = `127.0.0.1:${clone.otherPort}/missing:2`;
    for (const _ of ['the first run', 'a second run']) {
      const { code, errors } = await clone.start({ DATA_DIR: 'data', IMAGE }, '.env', {});
      assert.notEqual(code, 0);
      assert.match(errors, /_s1 does not start: .*No such image/);
    }
    for (const node of ['s2', 'master']) {
      const states = `docker service ps --format '{{.CurrentState}}' ${clone.name}_${node}`;
      assert.match((await clone.run(states)).output, /^Running.*\n$/, node);
    }
    assertSucceeded(await clone.start({ DATA_DIR: 'data' }, '.env', {}));
    assert.deepEqual(await clone.read(), ['Kept']);
  });
}

function testSecondLog(create: Create): void {
  it('refuses to move a log from memory to volumes that have another log', async (t) => {
    const clone = await create(t);
    const startOnDisk = () => clone.start({ DATA_DIR: 'data' }, 'the command line', {});
    assertSucceeded(await startOnDisk());
    await clone.append('On disk');
    await clone.stop();
    assertSucceeded(await clone.start({}, 'the command line', {}));
    await clone.append('In memory');
    const { code, errors } = await startOnDisk();
    assert.notEqual(code, 0);
    assert.match(errors, /has its log in memory, and the .*volume .*_master has another log/);
    assert.deepEqual(await clone.read(), ['In memory']);
  });
}
