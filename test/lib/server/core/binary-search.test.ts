import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { firstWhere } from '../../../../src/lib/server/core/binary-search.ts';

function searchLinearly(from: number, end: number, isReached: (index: number) => boolean): number {
  let index = from;
  while (index < end && !isReached(index)) index += 1;
  return index;
}

describe('firstWhere', () => {
  for (const from of [0, 7, 2 ** 32 - 5, Number.MAX_SAFE_INTEGER - 50]) {
    it(`equals a linear search, and stays within its bounds, from ${from} on`, () => {
      for (let end = from; end <= from + 40; end += 1) {
        for (let first = from - 1; first <= end + 1; first += 1) {
          const isReached = (index: number) => {
            assert.ok(Number.isInteger(index) && index >= from && index < end, `tested ${index}`);
            return index >= first;
          };
          assert.equal(firstWhere(from, end, isReached), searchLinearly(from, end, isReached));
        }
      }
    });
  }

  it('tests at most 41 of 2^40 integers', () => {
    for (const first of [0, 1, 2 ** 33 + 1, 2 ** 40 - 1, 2 ** 40]) {
      let tests = 0;
      const found = firstWhere(0, 2 ** 40, (index) => {
        tests += 1;
        return index >= first;
      });
      assert.equal(found, first);
      assert.ok(tests <= 41, `${tests} tests`);
    }
  });
});
