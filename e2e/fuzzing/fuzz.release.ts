/**
 * Runs a few fixed cases of every fuzz property. `make fuzz` runs many more, with a fresh seed.
 */
import assert from 'node:assert/strict';

import { describe, it } from 'node:test';
import { casesOf, PROPERTIES } from '../../harness/fuzz/all.ts';
import { isInDepth } from '../../harness/support/depth.ts';

const RUNS = isInDepth ? 2000 : 500;
const DEFAULT_SEED = 1;

describe('fuzzing', () => {
  const seed = Number(process.env.SEED || DEFAULT_SEED);
  for (const property of PROPERTIES) {
    const count = casesOf(property, RUNS);
    it(`finds no failure in ${count} ${property.name}`, async () => {
      await property.run({ count, seed }).catch((error: Error) => {
        error.message += `\nreplay: make fuzz SEED=${seed} RUNS=${RUNS} ONLY='${property.name}'`;
        throw error;
      });
    });
  }

  it('splits the 100,000 cases of `make fuzz` among the properties', () => {
    const cases = PROPERTIES.reduce((sum, property) => sum + casesOf(property, 100_000), 0);
    assert(Math.abs(cases - 100_000) <= PROPERTIES.length, `${cases}`);
  });
});
