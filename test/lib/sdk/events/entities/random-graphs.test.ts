/** Compares the states of random histories with a full copy after each event. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { clientOf } from '../../../../../harness/sdk/client/support.ts';
import {
  createConstants,
  createReducer,
  type Edit,
  formatGraph,
  type Graph,
} from '../../../../../harness/sdk/entities/random-graphs.ts';
import { isInDepth } from '../../../../../harness/support/depth.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';
import { range } from '../../../../../harness/support/range.ts';
import { EventLog, event } from '../../../../../src/events.ts';

const SEEDS = isInDepth ? 200 : 12;
const EVENTS = 260;
/** The lengths of a history after each of its commands. */
const COMMAND_ENDS = [200, 201, 202, EVENTS];

const initial = (): Graph => ({ nodes: [] });

it('a state equals a full copy after each event, in commands, catch-ups and first loads', async (t) => {
  const log = clientOf([await startRecovered(t, [])], { signal: t.signal });
  const events = new EventLog(log, { edited: event<Edit & { id: string }>(({ id }) => [id]) });
  for (const seed of range(1, SEEDS)) {
    const id = `graph:${seed}`;
    const options = { freezes: seed % 4 === 0 };
    const history = range(0, EVENTS - 1).map(
      (at) => ({ type: 'edited', id, seed: seed * EVENTS + at, at }) as const,
    );
    const evolveCopy = createReducer(createConstants(), options);
    const expected = history.reduce(
      (graph, edit) => structuredClone(evolveCopy(graph, edit)),
      initial(),
    );

    const constants = createConstants();
    const evolve = createReducer(constants, options);
    const connect = () => events.entity({ tags: () => [id], initial, evolve });
    const [writer, follower] = [connect(), connect()];
    for (const end of COMMAND_ENDS) {
      await writer.decide(id, (_, version) => history.slice(version, end));
      await follower.load(id);
    }
    for (const [name, graphs] of Object.entries({ writer, follower, restarted: connect() })) {
      const { state } = await graphs.load(id);
      assert.deepEqual(formatGraph(state), formatGraph(expected), `seed ${seed}: the ${name}`);
    }
    assert.deepEqual(formatGraph(constants), formatGraph(createConstants()), `seed ${seed}`);
  }
});
