import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { seededRandom } from '../../../../src/lib/server/runtime/random.ts';

const generate = (seed: number, count: number) => {
  const random = seededRandom(seed);
  return Array.from({ length: count }, () => random());
};

describe('seededRandom', () => {
  it('returns numbers in [0, 1) with a mean near 0.5', () => {
    for (const seed of [0, 1, -1, 2 ** 40 + 3]) {
      const numbers = generate(seed, 10_000);
      assert.ok(numbers.every((number) => number >= 0 && number < 1));
      const mean = numbers.reduce((sum, number) => sum + number, 0) / numbers.length;
      assert.ok(Math.abs(mean - 0.5) < 0.02, `mean ${mean}`);
    }
  });
});
