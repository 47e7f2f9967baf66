/** 0.9.0 and 0.10.0 protect different shared objects. The current code computes every state that either computes correctly. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { missingHistory as skip } from '../../../harness/releases/history.ts';
import { importLibraries, type Libraries } from '../../../harness/releases/libraries.ts';
import { isInDepth } from '../../../harness/support/depth.ts';
import { startRecovered } from '../../../harness/support/nodes/local.ts';
import { range } from '../../../harness/support/range.ts';
import * as client from '../../../src/client.ts';
import * as events from '../../../src/events.ts';
import {
  computeExpected,
  createProgram,
  type Fields,
  generateScenario,
  type Scenario,
  TYPES,
} from './random-reducers.ts';

const SEEDS = isInDepth ? 400 : 40;
const RELEASES = ['0.9.0', '0.10.0'] as const;
/** In the way `commands`, this many of an entity's last events are single commands, and the others one batch. */
const SINGLE_COMMANDS = 4;

type Way = 'load' | 'commands';

/** Starts a process of the scenario's program. Its entities have tags of their own. */
function open(libraries: Libraries, url: string, scenario: Scenario, prefix: string) {
  const { EventLog, event } = libraries.events as typeof events;
  const { schema, initial, evolve } = createProgram(scenario);
  const definition = event(schema, ({ owner }) => [`${prefix}:${owner}`]);
  const log = new EventLog(
    new libraries.client.ReplicatedLogClient({ nodes: [url] }),
    Object.fromEntries(TYPES.map((type) => [type, definition])),
  );
  const entities = log.entity({
    tags: (owner: string) => [`${prefix}:${owner}`],
    initial,
    evolve: (state, fields) => evolve(state, fields as Fields),
  });
  return { log, entities };
}

it('computes every state that 0.9.0 or 0.10.0 computes correctly', { skip }, async (t) => {
  // Most of these reducers break the rule for constants on purpose.
  t.mock.method(process, 'emitWarning', () => {});
  const { url } = await startRecovered(t, []);
  const versions = new Map<string, Libraries>([['current', { client, events }]]);
  for (const release of RELEASES) versions.set(release, await importLibraries(release));
  const owners = ['alice', 'bob'];
  const regressions: string[] = [];
  const wrongReleases = new Set<string>();

  for (const seed of range(1, SEEDS)) {
    const scenario = generateScenario(seed, owners);
    const expected = owners.map((owner) => computeExpected(scenario, owner));
    await open({ client, events }, url, scenario, `${seed}`).log.append(scenario.history);

    const isCorrect = async (version: string, way: Way) => {
      const prefix = way === 'load' ? `${seed}` : `${seed}-${version}`;
      const { entities } = open(versions.get(version) as Libraries, url, scenario, prefix);
      const states: unknown[] = [];
      for (const owner of owners) {
        const own = way === 'load' ? [] : scenario.history.filter((one) => one.owner === owner);
        const commands = [own.slice(0, -SINGLE_COMMANDS), ...own.slice(-SINGLE_COMMANDS)];
        for (const command of commands) await entities.decide(owner, () => command);
        states.push((await entities.load(owner)).state);
      }
      return isDeepStrictEqual(states, expected);
    };

    for (const way of ['load', 'commands'] as const) {
      const correct: string[] = [];
      for (const version of versions.keys())
        if (await isCorrect(version, way)) correct.push(version);
      if (correct.length === 0) continue;
      if (!correct.includes('current'))
        regressions.push(`seed ${seed}, ${way}: only ${correct} is right for ${scenario.names}`);
      for (const release of RELEASES) if (!correct.includes(release)) wrongReleases.add(release);
    }
  }
  assert.deepEqual(regressions, []);
  assert.deepEqual(
    wrongReleases,
    new Set(RELEASES),
    'the seeds must find a wrong state of each release',
  );
});
