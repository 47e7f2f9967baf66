import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ChunkTags } from '../../../../../src/lib/server/core/tags/chunk-tags.ts';

it('returns each tag string, also after one that is equal or similar', () => {
  // The code points of 'Ã©' are the UTF-8 bytes of 'é'.
  const strings = ['ab', 'ab', 'ac', 'a', 'ab', 'Ã©', 'é', 'é', 'ab'];
  const tags = new ChunkTags();
  for (const [index, each] of strings.entries()) tags.add(index, each);
  assert.deepEqual(
    strings.map((_, index) => tags.at(index)),
    strings,
  );
});
