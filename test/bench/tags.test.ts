/** The logs of the `tags` scenario have the properties that its method states. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { entityTag, Layout, READ_TAGS, scatteredEntities } from '../../bench/tags/layout.ts';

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
