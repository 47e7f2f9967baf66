/**
 * Runs a few cases of every fuzz property as part of the test suite. `make fuzz` runs many more.
 */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { describe, it } from 'node:test';
import { isInDepth } from '../support/depth.ts';
import { casesOf, PROPERTIES } from './all.ts';

const RUNS = isInDepth ? 2000 : 500;

describe('fuzzing', () => {
  const seed = Number(process.env.SEED || randomInt(2 ** 31));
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
