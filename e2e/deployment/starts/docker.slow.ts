/** `make up` in Docker and `make swarm`, with a stand-in for the engine. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { isInDepth } from '../../../harness/support/depth.ts';
import { testComposeUpdates, testSwarmUpdates } from './docker-updates.ts';
import { FakeEngineClone } from './fake-engine.ts';
import { assertSucceeded, testRow } from './table.ts';

const createCompose = (t: TestContext) => FakeEngineClone.create(t, 'up');
const createSwarm = (t: TestContext) => FakeEngineClone.create(t, 'swarm');

/** Starts a cluster in memory with one message, and forgets those starts. */
async function startWithMessage(clone: FakeEngineClone): Promise<FakeEngineClone> {
  assertSucceeded(await clone.start({}, '.env', {}));
  await clone.append('Kept');
  clone.engine = { ...clone.engine, restarts: [] };
  return clone;
}

for (const target of ['up', 'swarm'] as const) {
  it(`make ${target} starts in memory and names a log that only a secondary has stored`, async (t) => {
    const clone = await FakeEngineClone.create(t, target);
    clone.engine = { ...clone.engine, volumes: { [`${clone.name}_s2`]: ['Stored'] } };
    const ended = await clone.run(`make ${target}`);
    assertSucceeded(ended);
    assert.match(ended.errors, /does not use the log in the .*volume \S+_s2\./);
  });
}

describe('make up in Docker', () => {
  testRow({ create: createCompose }, { isSample: !isInDepth });
  testComposeUpdates(createCompose);

  it('recreates only the secondary whose setting has changed', async (t) => {
    const clone = await startWithMessage(await createCompose(t));
    const { output } = await clone.run('make up S2_FAULT_DELAY_MS=9000');
    assert.doesNotMatch(output, /Updating/);
    assert.deepEqual(clone.engine.restarts, ['s2']);
  });

  it('fails and keeps the master if the secondaries do not receive the log', async (t) => {
    const clone = await startWithMessage(await createCompose(t));
    clone.engine = { ...clone.engine, isStuck: true };
    const { code, errors } = await clone.run('make up LOG_LEVEL=warn');
    assert.notEqual(code, 0);
    assert.match(errors, /^s1 s2 did not receive the log within 30 s/m);
    assert.deepEqual(await clone.read(), ['Kept']);
  });
});

describe('make swarm', () => {
  testRow({ create: createSwarm }, { isSample: !isInDepth });
  testSwarmUpdates(createSwarm);

  it('deploys the kind that .env names', async (t) => {
    const clone = await createSwarm(t);
    assertSucceeded(await clone.start({ FAILOVER: '1' }, '.env', {}));
    assert.deepEqual(Object.keys(clone.engine.nodes), ['a', 'b', 'c']);
  });

  it('deploys the image that `make image` has built, if .env names it', async (t) => {
    const clone = await startWithMessage(await createSwarm(t));
    clone.writeEnvFile({ IMAGE: 'log:2' });
    assertSucceeded(await clone.run('make image swarm'));
    const { images, nodes, restarts } = clone.engine;
    assert.deepEqual(images, ['replicated-log', 'log:2']);
    assert.deepEqual([nodes.master?.image, restarts], ['log:2', ['s1', 's2', 'master']]);
  });

  it('restarts no secondary in memory before a master that was down has its log', async (t) => {
    const clone = await startWithMessage(await createSwarm(t));
    const { engine } = clone;
    Object.assign(engine.nodes.master ?? {}, { image: 'missing', log: [] });
    clone.engine = engine;
    assertSucceeded(await clone.run('make swarm DATA_DIR=data'));
    assert.deepEqual(await clone.read(), ['Kept']);
  });

  it('reports progress and fails at its time limit if a new cluster is not ready', async (t) => {
    const clone = await createSwarm(t);
    clone.engine = { ...clone.engine, isStuck: true };
    // Each call of `date` advances the time by 2 s.
    clone.addProgram('date', 'echo >>clock; echo $((2 * $(wc -l <clock)))');
    const { code, output, errors } = await clone.run('make swarm SWARM_WAIT_SECONDS=10');
    assert.notEqual(code, 0);
    assert.doesNotMatch(output, /Ready/);
    assert.match(errors, /^Not ready yet: s2 is Unhealthy\.\nafter 10 s, s2 is Unhealthy\./);
  });
});
