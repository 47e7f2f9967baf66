/**
 * Fuzzes the parsers of tags, filters and conditions. They throw only a 400, and what they accept
 * can be written into a frame or a record without escaping.
 */
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { isTagString, splitTags } from '../../src/lib/protocol/tags/tags.ts';
import { readAppend, readBulk } from '../../src/lib/server/wire/append-body.ts';
import { parseFilterQuery, tagsField } from '../../src/lib/server/wire/tags.ts';
import { halfValid, json, text } from './arbitraries.ts';
import { tryParse } from './parsers.ts';
import { type Property, pure } from './property.ts';

const tag = fc.oneof(
  { weight: 6, arbitrary: fc.constantFrom('a', 'order:17', 'é+漢', 'x'.repeat(255)) },
  fc.string({ unit: 'binary', maxLength: 3 }),
  text,
);
const list = fc.array(tag, { maxLength: 3 });
const pairOf = <Item>(item: fc.Arbitrary<Item>) => fc.tuple(item, item);
const tags = fc.oneof(list, pairOf(list));
const condition = halfValid({ tags, after: fc.oneof(fc.nat(), text) });
const bodyOf = (fields: object) => Buffer.from(JSON.stringify({ messages: ['a', 'b'], ...fields }));

/** Checks the tag string that a parser made of this list. */
function checkTags(parsed: string | undefined = '', sent: unknown): void {
  assert.deepEqual(splitTags(parsed), [...new Set((sent ?? []) as string[])]);
  assert(isTagString(parsed));
  assert.equal(JSON.stringify(parsed), `"${parsed}"`);
  assert.deepEqual(JSON.parse(`{"seq":1${tagsField(parsed)}}`).tags ?? [], splitTags(parsed));
}

export const tagProperties: readonly Property[] = [
  pure('appends with tags', 0.01, halfValid({ tags, unless: condition }), (fields) => {
    const parsed = tryParse(() => readAppend(bodyOf(fields), 30), 400);
    if (parsed === null) return;
    const { tags: sent = [] } = fields as { tags?: unknown[] };
    const lists = sent.some(Array.isArray) ? sent : [sent, sent];
    for (const [index, one] of lists.entries()) checkTags(parsed.value.messages.tags?.[index], one);
  }),
  pure(
    'bulk requests with tags',
    0.01,
    fc.record({
      tags: fc.oneof(pairOf(fc.option(list)), tags, json),
      unless: pairOf(fc.option(condition, { freq: 2 })),
    }),
    (fields) => {
      const parsed = tryParse(() => readBulk(bodyOf({ keys: ['k', 'l'], ...fields })), 400);
      if (parsed === null) return;
      const { messages, conditions = [null, null] } = parsed.value;
      for (const [index, one] of (fields.tags as unknown[]).entries())
        checkTags(messages.tags?.[index], one);
      assert.equal(JSON.stringify(conditions.map((it) => it?.json)), JSON.stringify(fields.unless));
    },
  ),
  pure('filters in queries', 0.01, fc.array(list, { minLength: 1, maxLength: 3 }), (lists) => {
    const query = `${new URLSearchParams(lists.map((one) => ['tags', one.join()] as [string, string]))}`;
    for (const one of tryParse(() => parseFilterQuery(query), 400)?.value?.alternatives ?? [])
      checkTags(one.join(), one);
  }),
];
