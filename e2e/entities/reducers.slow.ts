/** Random reducers that store constants, and the defaults and transforms of a schema. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isInDepth } from '../../harness/support/depth.ts';
import { startRecovered } from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { ReplicatedLogClient } from '../../src/client.ts';
import { EventLog, event } from '../../src/events.ts';
import {
  computeExpected,
  createProgram,
  type Fields,
  generateScenario,
  type Scenario,
  TYPES,
} from './random-reducers.ts';

const SEEDS = isInDepth ? 400 : 40;
const OWNERS = ['alice', 'bob'];
/** This many of an entity's last events are single commands, and the others one batch. */
const SINGLE_COMMANDS = 4;

/** Starts a process of the scenario's program. The entities of each seed have tags of their own. */
function openEntities(url: string, scenario: Scenario, seed: number) {
  const { schema, initial, evolve } = createProgram(scenario);
  const definition = event(schema, ({ owner }) => [`${seed}:${owner}`]);
  const definitions = Object.fromEntries(TYPES.map((type) => [type, definition]));
  return new EventLog(new ReplicatedLogClient({ nodes: [url] }), definitions).entity({
    tags: (owner: string) => [`${seed}:${owner}`],
    initial,
    evolve: (state, fields) => evolve(state, fields as Fields),
  });
}

it('entities share no data, after their commands and after a restart', async (t) => {
  const { url } = await startRecovered(t, []);
  for (const seed of range(1, SEEDS)) {
    const scenario = generateScenario(seed, OWNERS);
    const running = openEntities(url, scenario, seed);
    for (const owner of OWNERS) {
      const own = scenario.history.filter((one) => one.owner === owner);
      const commands = [own.slice(0, -SINGLE_COMMANDS), ...own.slice(-SINGLE_COMMANDS)];
      for (const command of commands) await running.decide(owner, () => command);
    }
    const restarted = openEntities(url, scenario, seed);
    for (const [name, entities] of Object.entries({ running, restarted })) {
      for (const owner of OWNERS) {
        const { state } = await entities.load(owner);
        const label = `seed ${seed}, ${name}: ${owner} after ${scenario.names}`;
        assert.deepEqual(state, computeExpected(scenario, owner), label);
      }
    }
  }
});
