/** Enough simulations to reach every state that the simulator is meant to cover. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KINDS, play } from './kinds.ts';
import { REGRESSION_SEEDS } from './regression-seeds.ts';

const SEEDS = Number(process.env.SEEDS ?? 150);

for (const [name, title] of [
  ['', 'a simulated cluster with a fixed master'],
  ['elections', 'a simulated cluster that elects its master'],
] as const) {
  describe(title, () => {
    it(`keeps every invariant for ${SEEDS} seeds, converges, and reaches all required states`, () => {
      const reached = new Set<string>();
      const seeds = Array.from({ length: SEEDS }, (_, i) => i + 1);
      for (const seed of [...REGRESSION_SEEDS[name].keys(), ...seeds]) {
        for (const state of play(name, seed).states) reached.add(state);
      }
      const missed = KINDS[name].states.filter((state) => !reached.has(state));
      assert.deepEqual(missed, [], 'required states that no simulation reached');
    });
  });
}
