/** A quick sample of simulations. `seeds.test.ts` runs many more. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { seeds } from '../lib/support.ts';
import { play } from './kinds.ts';
import { REGRESSION_SEEDS } from './regression-seeds.ts';

for (const [name, title] of [
  ['', 'a cluster with a fixed master'],
  ['elections', 'a cluster that elects its master'],
] as const) {
  describe(`${title}, with a virtual clock, a simulated network and simulated disks`, () => {
    it('produces the same trace for the same seed, byte for byte', () => {
      for (const seed of [7, 8]) assert.deepEqual(play(name, seed).trace, play(name, seed).trace);
    });

    it('keeps every invariant and converges, with the regression seeds and a few others', () => {
      for (const seed of [...REGRESSION_SEEDS[name].keys(), ...seeds(16)]) {
        assert.doesNotThrow(() => play(name, seed), `seed ${seed}`);
      }
    });
  });
}
