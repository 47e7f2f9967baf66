/** Searches for the messages of an order key in the cached tags of blocks. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { CachingColdLog } from '../../../../../harness/server/consumers/caching-cold-log.ts';
import { ConsumerHarness } from '../../../../../harness/server/consumers/consumer-harness.ts';
import { TagFilter } from '../../../../../src/lib/protocol/tags/tags.ts';
import { BlockTags } from '../../../../../src/lib/server/consumers/search/block-tags.ts';
import { KeyFilter } from '../../../../../src/lib/server/consumers/search/key-filter.ts';

const BLOCK = ['k:a,q', 'k:a', 'k:b,q', 'k:a,q', 'k:b,k:a,q', 'k:a,q'];
const FILTER = new KeyFilter('k:a', 'k:', new TagFilter([['q']]));

/** Searches three blocks once. Returns a function that searches again, with an empty block cache. */
function prepareSearch(bytesMax?: number) {
  const cold = new CachingColdLog(BLOCK.length, BLOCK.length, 1);
  const harness = new ConsumerHarness(cold);
  for (let count = 0; count < 5; count += 1) harness.append(BLOCK);
  const cache = new BlockTags(harness.replica.log, bytesMax);
  const search = (from: number, to: number, limit: number) => {
    cold.clearCache();
    cold.work.prefetches = 0;
    const seqs: number[] = [];
    for (let next = from; next <= to;) {
      const [found, searchedTo] = harness.run((log) => log.search(FILTER, next, to, limit, cache));
      seqs.push(...found);
      next = searchedTo + 1;
    }
    return { seqs, loads: cold.work.prefetches };
  };
  search(1, 18, 10);
  return search;
}

it('finds exactly the matches in a range without a load, at any limit', () => {
  const search = prepareSearch();
  for (const limit of [1, 2, 10])
    assert.deepEqual(search(2, 15, limit), { seqs: [4, 6, 7, 10, 12, 13], loads: 0 });
});

it('evicts the oldest block when it is full', () => {
  const search = prepareSearch(3000);
  assert.deepEqual([search(7, 18, 10).loads, search(1, 6, 10).loads], [0, 1]);
});
