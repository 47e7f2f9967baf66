/** The regression seeds and a quick sample of simulations. `seeds.test.ts` runs many more. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { play } from './kinds.ts';
import { REGRESSION_SEEDS } from './regression-seeds.ts';
import { QUICK_SEEDS } from './test-seeds.ts';

/** One odd and one even seed, because masters linger only with even seeds. */
const REPLAYED_SEEDS = QUICK_SEEDS.slice(-2);

for (const [name, title] of [
  ['', 'a cluster with a fixed master'],
  ['elections', 'a cluster that elects its master'],
] as const) {
  describe(`${title}, with a virtual clock, a simulated network and simulated disks`, () => {
    it('keeps every invariant and converges with the regression seeds', () => {
      for (const seed of REGRESSION_SEEDS[name].keys()) play(name, seed);
    });

    it('keeps every invariant and converges, and the same seed produces the same trace', () => {
      for (const seed of QUICK_SEEDS) {
        const { trace } = play(name, seed);
        if (REPLAYED_SEEDS.includes(seed)) assert.deepEqual(play(name, seed).trace, trace);
      }
    });
  });
}
