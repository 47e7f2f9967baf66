/** Sorting, merging and searching the rows of lookup tables. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, seeds } from '../../../../harness/server/support.ts';
import {
  listBlocks,
  mergeRows,
  packPlace,
  sortRows,
} from '../../../../src/lib/server/storage/sealed/hash-rows.ts';
import { PageFilters } from '../../../../src/lib/server/storage/sealed/page-filters.ts';

type Row = readonly [hash: number, shard: number, block: number];

const pack = (rows: readonly Row[]) =>
  new Uint32Array(rows.flatMap(([hash, shard, block]) => [hash, packPlace(shard, block)]));
const sorted = (rows: readonly Row[]) =>
  rows.toSorted((a, b) => a[0] - b[0] || a[1] - b[1] || a[2] - b[2]);

/** Includes equal hashes, equal rows, and the extreme values of both words. */
function randomRows(dice: Dice): Row[] {
  return dice.list(dice.pick([0, 1, 2, 40, 300]), () => [
    dice.pick([0, 2 ** 31, 2 ** 32 - 1, dice.integer(0, 2 ** 32 - 1)]),
    dice.pick([0, 1, 4095]),
    dice.pick([2 ** 20 - 1, dice.integer(0, 9)]),
  ]);
}

function* splitRandomly(dice: Dice, rows: Uint32Array): Generator<Uint32Array> {
  for (let at = 0, end = 0; at < rows.length; at = end) {
    end = at + 2 * dice.integer(0, 20);
    yield rows.subarray(at, end);
  }
}

describe('hash rows', () => {
  it('are sorted, merged and searched like a plain list', () => {
    for (const dice of seeds(60).map((seed) => new Dice(seed))) {
      const [a, b] = [randomRows(dice), randomRows(dice)];
      const all = sorted([...a, ...b]);
      const rows = pack(all);
      assert.deepEqual(sortRows([pack(a), pack(b)]), rows);
      const merged: number[] = [];
      const split = (list: Row[]) => splitRandomly(dice, pack(sorted(list)));
      for (const piece of mergeRows(split(a), split(b))) merged.push(...piece);
      assert.deepEqual(merged, [...rows]);
      for (const [hash, shard] of [...a.slice(0, 20), [7, 0, 0] as const]) {
        const blocks = all
          .filter((row) => row[0] === hash && row[1] === shard)
          .map((row) => row[2]);
        assert.deepEqual(listBlocks(rows, hash, shard), [...new Set(blocks)]);
      }
    }
  });
});

describe('page filters', () => {
  const dice = new Dice(1);
  const randomHashes = (count: number) => dice.list(count, () => dice.integer(0, 2 ** 20));

  it('exclude over 90 % of the absent hashes of a page that was read, and no present one', () => {
    const filters = new PageFilters(2, 512);
    const present = randomHashes(512);
    filters.add(1, pack(present.map((hash) => [hash, 0, 0])));
    assert.ok(!present.some((hash) => filters.excludes(1, hash) || filters.excludes(0, hash)));
    assert.ok(randomHashes(1000).filter((hash) => filters.excludes(1, hash)).length > 900);
  });

  it('cover only the first 16,384 pages of a large file', () => {
    const filters = new PageFilters(100_000, 512);
    for (const page of [16_383, 16_384]) filters.add(page, pack([[1, 0, 0]]));
    assert.deepEqual([filters.excludes(16_383, 2), filters.excludes(16_384, 2)], [true, false]);
  });
});
