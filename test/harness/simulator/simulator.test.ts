/** A quick sample of simulations. `seeds.slow.ts` runs more, and the regression seeds. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { QUICK_SEEDS } from '../../../harness/simulator/fixed-seeds.ts';
import { play } from '../../../harness/simulator/kinds.ts';

for (const [name, title] of [
  ['', 'a cluster with a fixed master'],
  ['elections', 'a cluster that elects its master'],
] as const) {
  describe(`${title}, with a virtual clock, a simulated network and simulated disks`, () => {
    it('keeps every invariant and converges, and the same seed produces the same trace', () => {
      const traces = QUICK_SEEDS.map((seed) => play(name, seed).trace);
      assert.deepEqual(play(name, QUICK_SEEDS.at(-1) as number).trace, traces.at(-1));
    });
  });
}
