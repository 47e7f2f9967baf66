import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KINDS, play } from './kinds.ts';
import { REGRESSION_SEEDS } from './regression-seeds.ts';

const SEEDS = Number(process.env.SEEDS ?? 150);

for (const [name, title] of [
  ['', 'a cluster with a fixed master'],
  ['elections', 'a cluster that elects its master'],
] as const) {
  describe(`${title}, with a virtual clock, a simulated network and simulated disks`, () => {
    const { states } = KINDS[name];

    it('produces the same trace for the same seed, byte for byte', () => {
      for (const seed of [7, 8]) assert.deepEqual(play(name, seed).trace, play(name, seed).trace);
    });

    it(`keeps every invariant in ${SEEDS} simulations, converges, and reaches all required states`, () => {
      const reached = new Set<string>();
      const seeds = Array.from({ length: SEEDS }, (_, i) => i + 1);
      for (const seed of [...REGRESSION_SEEDS[name].keys(), ...seeds]) {
        for (const state of play(name, seed).states) reached.add(state);
      }
      const missed = states.filter((state) => !reached.has(state));
      assert.deepEqual(missed, [], 'required states that no simulation reached');
    });
  });
}
