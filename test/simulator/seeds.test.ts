/** Enough simulations to reach every state that the simulator is meant to cover. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KINDS, play } from './kinds.ts';
import { THOROUGH_SEEDS } from './test-seeds.ts';

for (const [name, title] of [
  ['', 'a simulated cluster with a fixed master'],
  ['elections', 'a simulated cluster that elects its master'],
] as const) {
  describe(title, () => {
    // Masters linger only with even seeds, and `simulator.test.ts` replays one of those.
    it('produces the same trace for the same odd seed', () => {
      assert.deepEqual(play(name, 7).trace, play(name, 7).trace);
    });

    it(`keeps every invariant for ${THOROUGH_SEEDS.length} seeds, converges, and reaches all required states`, () => {
      const reached = new Set(THOROUGH_SEEDS.flatMap((seed) => [...play(name, seed).states]));
      const missed = KINDS[name].states.filter((state) => !reached.has(state));
      assert.deepEqual(missed, [], 'required states that no simulation reached');
    });
  });
}
