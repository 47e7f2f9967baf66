/** The logs and the filter of the `tags` scenario have the properties that its method states. */
import assert from 'node:assert/strict';
import test from 'node:test';
import {
  entityTag,
  frequentTagsOf,
  Layout,
  READ_TAGS,
  scatteredEntities,
  WORST_FILTER,
} from '../../bench/tags/layout.ts';
import { ALTERNATIVES_MAX, TAGS_MAX } from '../../src/lib/core/tags/tags.ts';

test('a layout uses every tag, and each tag that is read has 10 messages at the stated seqs', () => {
  const layout = new Layout(100_000, 20_000);
  const seqsByTag = new Map<string, number[]>();
  for (let seq = 1; seq <= layout.messages; seq += 1) {
    const tag = layout.tagOf(seq);
    seqsByTag.set(tag, [...(seqsByTag.get(tag) ?? []), seq]);
  }
  assert.equal(seqsByTag.size, 20_000);
  for (let entity = 0; entity < READ_TAGS; entity += 1) {
    assert.equal(layout.seqsOf(entity).length, 10);
    assert.deepEqual(seqsByTag.get(entityTag(entity)), layout.seqsOf(entity));
  }
});

test('reads visit every entity before they repeat one', () => {
  assert.equal(new Set(Array.from({ length: READ_TAGS }, scatteredEntities())).size, READ_TAGS);
});

test('the worst filter has the maximum size and only frequent tags, and matches no message', () => {
  const messages = [frequentTagsOf(1), frequentTagsOf(2)];
  assert.equal(new Set(WORST_FILTER.map(String)).size, ALTERNATIVES_MAX);
  for (const alternative of WORST_FILTER) {
    assert.equal(new Set(alternative).size, TAGS_MAX);
    assert.ok(alternative.every((tag) => messages.flat().includes(tag)));
    assert.ok(!messages.some((tags) => alternative.every((tag) => tags.includes(tag))));
  }
});
