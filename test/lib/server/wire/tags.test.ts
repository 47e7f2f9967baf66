/** Tags, filters and conditions in requests, and tags in frames. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { tagged, WRITER } from '../../../../harness/server/core/tags/support.ts';
import { bytes, itRejects } from '../../../../harness/server/wire/rejection-tables.ts';
import { range } from '../../../../harness/support/range.ts';
import { KeyIndex } from '../../../../src/lib/server/core/keys/idempotency.ts';
import { WHOLE_LIST } from '../../../../src/lib/server/core/log/epochs.ts';
import { Log } from '../../../../src/lib/server/core/log/log.ts';
import { readAppend, readBulk, readBulkLine } from '../../../../src/lib/server/wire/append-body.ts';
import { encodeFrame, parseFrame, readFrame } from '../../../../src/lib/server/wire/frame.ts';
import { parseFilterQuery } from '../../../../src/lib/server/wire/tags.ts';

const names = (count: number) => range(1, count).map((n) => `t${n}`);
const bodyOf = (fields: object, text = 'a') =>
  bytes(JSON.stringify({ messages: [text, text], ...fields }));
const append = (fields: object, text?: string) => readAppend(bodyOf(fields, text), 2 ** 20);
const bulk = (fields: object) => readBulk(bodyOf(fields));
const KEYS = { keys: ['k', 'l'] };

describe('the tags of an append', () => {
  it('are one list for all messages or one for each, in small and large bodies', () => {
    for (const text of ['a', 'a'.repeat(100_000)]) {
      const tagsOf = (tags: unknown) => append({ tags }, text).messages.tags;
      assert.deepEqual(tagsOf(['a', 'é', 'a']), ['a,é', 'a,é']);
      assert.deepEqual(tagsOf([[], names(16)]), ['', names(16).join()]);
      assert.deepEqual([tagsOf([]), tagsOf([[], []])], [undefined, undefined]);
    }
  });

  it('may be null for every message', () => {
    assert.equal(append({ tags: [null, null] }).messages.tags, undefined);
    assert.equal(bulk({ ...KEYS, tags: [null, null] }).messages.tags, undefined);
    assert.equal(bulk({ key: 'k', tags: [[null, null]] }).messages.tags, undefined);
  });

  itRejects((tags: unknown) => append({ tags }), 'bad-tag', [
    [/'tags' must be a list of tags/, 'a', null, {}],
    [/a tag in 'tags' is .*, not a string/, [1], ['a', null]],
    [/"a b" in 'tags' is invalid: .*white space/, ['a b']],
    [/"\$a" in 'tags\[1\]' is invalid/, [['a'], ['$a']]],
    [/has 17 tags; the limit is 16/, names(17)],
    [/has \d lists for 2 messages/, [['a']], [[], [], []], [null]],
    [/'tags\[1\]' must be a list/, [['a'], 'b']],
  ]);
});

describe('the condition of an append', () => {
  it('has a filter, a seq or position, both or neither', () => {
    const parse = (unless: object) => {
      const { filter, after } = append({ unless }).conditions?.[0] ?? assert.fail();
      return [filter?.alternatives, after];
    };
    assert.deepEqual(parse({}), [undefined, null]);
    assert.deepEqual(parse({ tags: ['a', 'b'], after: 0 }), [[['a', 'b']], 0]);
    assert.deepEqual(parse({ tags: [['a'], ['b']], after: '7' }), [[['a'], ['b']], 7]);
  });

  itRejects((unless: unknown) => append({ unless }), 'bad-request', [
    [/'unless' must be an object/, null, 'a', ['a']],
    [/unknown field 'tag'/, { tag: ['a'] }],
    [/'unless.after' must be/, ...[-1, 1.5, null, '', 'x', 2 ** 53].map((after) => ({ after }))],
  ]);

  itRejects((tags: unknown) => append({ unless: { tags } }), 'bad-tag', [
    [/empty list of tags/, [], [['a'], []]],
    [/must be a list of tags/, 'a', null, [['a'], 'b']],
    [/33 alternatives; the limit is 32/, names(33).map((tag) => [tag])],
    [/"a\*" in 'unless.tags' is invalid/, ['a*']],
  ]);
});

describe('a bulk request', () => {
  it('with keys has a list of tags or null for each append', () => {
    const tagsOf = (tags: unknown) => bulk({ ...KEYS, tags }).messages.tags;
    assert.deepEqual(tagsOf([null, ['a', 'b']]), ['', 'a,b']);
    assert.equal(tagsOf([null, null]), undefined);
  });

  it('with a key has the tags of its batch as the only item', () => {
    const tagsOf = (item: unknown) => bulk({ key: 'k', tags: [item] }).messages.tags;
    assert.deepEqual([['a'], [['a'], ['b']], null].map(tagsOf), [
      ['a', 'a'],
      ['a', 'b'],
      undefined,
    ]);
  });

  it('has a condition or null for each append', () => {
    const aftersOf = (fields: object) => bulk(fields).conditions?.map((it) => it?.after);
    assert.deepEqual(aftersOf({ ...KEYS, unless: [null, { after: 3 }] }), [undefined, 3]);
    assert.deepEqual(aftersOf({ key: 'k', unless: [{ after: 3 }] }), [3]);
    assert.equal(aftersOf({ ...KEYS, unless: [null, null] }), undefined);
  });

  itRejects(bulk, 'bad-tag', [
    [/'tags\[0\]' must be a list of tags/, { ...KEYS, tags: ['a', 'b'] }],
    [/for each of 2 appends/, { ...KEYS, tags: [['a']] }, { ...KEYS, tags: 'ab' }],
    [/for each of 1 appends/, { key: 'k', tags: [['a'], ['b']] }],
    [/must be a list of tags/, { key: 'k', tags: ['a'] }],
  ]);

  itRejects(bulk, 'bad-request', [
    [/for each of 2 appends/, { ...KEYS, unless: {} }, { ...KEYS, unless: [{}] }],
  ]);
});

describe('a filter in a query', () => {
  it('has one alternative for each parameter, in which a space stands for +', () => {
    const { alternatives } = parseFilterQuery('tags=a,b&from=1&tags=c+d%2Be,%C3%A9') ?? {};
    assert.deepEqual(alternatives, [
      ['a', 'b'],
      ['c+d+e', 'é'],
    ]);
  });

  itRejects(parseFilterQuery, 'bad-tag', [
    [/1 to 255 bytes/, 'tags=', 'tags=a,', 'tags=a&tags'],
    [/33 alternatives/, 'tags=a&'.repeat(33)],
  ]);
});

describe('a frame', () => {
  const log = new Log();
  log.append(tagged(['', 'a,é', 'a,é', '', 'b']), WRITER);
  const lineOf = (from: number, to: number) => {
    const frame = { logId: 'L', ...WRITER, epochs: null, part: WHOLE_LIST, keys: new KeyIndex() };
    return Buffer.concat(encodeFrame({ ...frame, log, from, to }));
  };

  it('has equal tags of consecutive entries once', () => {
    const { from, tags } = JSON.parse(`${lineOf(1, 5)}`);
    assert.deepEqual([from, tags], [1, { 2: 'a,é', 4: '', 5: 'b' }]);
    const frame = readFrame(lineOf(3, 5));
    assert.deepEqual([frame.from, frame.messages.tags], [3, ['a,é', '', 'b']]);
  });

  it('has no `tags` if its entries have none', () => {
    const { from, tags } = JSON.parse(`${lineOf(4, 4)}`);
    assert.deepEqual([from, tags], [4, undefined]);
  });

  it('may have `taggedFrom` instead of `from`, as 0.12.0 sends it', () => {
    const line = `${lineOf(3, 5)}`.replace('"from":', '"taggedFrom":');
    const frame = readFrame(Buffer.from(line));
    assert.deepEqual([frame.from, frame.messages.tags], [3, ['a,é', '', 'b']]);
  });

  itRejects(
    (tags: unknown) => parseFrame({ logId: 'L', epoch: 1, from: 2, messages: ['m'], tags }),
    'bad-request',
    [[/a frame's 'tags' must map/, { 1: 'a' }, { 3: 'a' }, { x: 'a' }, { 2: ['a'] }, { 2: 'a"' }]],
  );
});

describe("a repeated field inside 'unless'", () => {
  const VALID = '{"tags":["{","}",":"],"after":1}';
  const readers = [
    (rest: string, unless: string) => readAppend(bytes(`{${rest},"unless":${unless}}`), 100),
    (rest: string, unless: string) => readBulk(bytes(`{"unless":[${unless}],${rest},"key":"k"}`)),
    (rest: string, unless: string) =>
      readBulkLine(
        bytes(
          `{"headers":{},${rest},"\\u0075nless":[${VALID},null,${unless}],"keys":["1","2","3"]}`,
        ),
      ),
  ];
  // The space before the colon rules out the fast path.
  const MESSAGES = ['"messages":["{","unless","c"]', '"messages" :["{","unless","c"]'];

  it('gets 400 on every route, with and without the fast path', () => {
    for (const read of readers) {
      for (const rest of MESSAGES) {
        read(rest, VALID);
        for (const [name, unless] of [
          ['tags', '{"tags":["a"],"tags":["b"]}'],
          ['after', '{"after":{"a":1},"tags":["a"],"\\u0061fter":2}'],
        ] as const) {
          const message = `field 'unless.${name}' is given twice`;
          assert.throws(() => read(rest, unless), { problem: 'bad-request', message });
        }
      }
    }
  });
});
