/** The regression seeds, and simulations without consumers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { THOROUGH_SEEDS } from '../../harness/simulator/fixed-seeds.ts';
import { KINDS, play } from '../../harness/simulator/kinds.ts';
import { REGRESSION_SEEDS } from '../../harness/simulator/regression-seeds.ts';
import { isInDepth } from '../../harness/support/depth.ts';

for (const [name, title] of [
  ['', 'a simulated cluster with a fixed master'],
  ['elections', 'a simulated cluster that elects its master'],
] as const) {
  describe(title, () => {
    it('keeps every invariant and converges with the regression seeds', () => {
      for (const seed of REGRESSION_SEEDS[name].keys()) play(name, seed);
    });

    // Masters linger only with even seeds, and `simulator.test.ts` replays one of those.
    if (isInDepth) {
      it('produces the same trace for the same odd seed', () => {
        assert.deepEqual(play(name, 7).trace, play(name, 7).trace);
      });
    }

    it(`keeps every invariant for ${THOROUGH_SEEDS.length} seeds, converges, and in depth reaches all required states`, () => {
      const reached = new Set(THOROUGH_SEEDS.flatMap((seed) => [...play(name, seed).states]));
      const missed = KINDS[name].states.filter((state) => !reached.has(state));
      if (isInDepth) assert.deepEqual(missed, [], 'required states that no simulation reached');
    });
  });
}
