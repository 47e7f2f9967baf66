/**
 * The row of `make swarm` in the table of starts, and its updates, on a real swarm. Like
 * `make swarm-check`, it creates a swarm if the engine is in none, and then leaves it.
 */
import { after, before, describe, type TestContext } from 'node:test';
import { freePort } from '../../../harness/support/nodes/port.ts';
import { skip } from '../docker-clone.ts';
import { testSwarmUpdates } from './docker-updates.ts';
import { createRealClone, docker } from './real-engine.ts';
import { testRow } from './table.ts';

// With a name on 127.0.0.1, the engine contacts no other registry.
const IMAGE = `127.0.0.1:${await freePort()}/replicated-log:starts`;

async function create(t: TestContext) {
  const clone = await createRealClone(t, 'swarm');
  clone.constants = { ...clone.constants, IMAGE };
  return clone;
}

describe('make swarm', { skip, concurrency: 3 }, () => {
  let hasCreatedSwarm = false;
  before(() => {
    docker('build', '--quiet', '--tag', IMAGE, '.');
    hasCreatedSwarm = docker('info', '--format', '{{.Swarm.LocalNodeState}}') === 'inactive';
    if (hasCreatedSwarm) docker('swarm', 'init', '--advertise-addr', '127.0.0.1');
  });
  after(() => {
    if (hasCreatedSwarm) docker('swarm', 'leave', '--force');
    docker('rmi', IMAGE);
  });

  testRow({ create }, { isSample: true });
  testSwarmUpdates(create);
});
