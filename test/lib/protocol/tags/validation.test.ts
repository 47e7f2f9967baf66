import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ALTERNATIVES_MAX, TAGS_MAX } from '../../../../src/lib/protocol/tags/tags.ts';
import {
  hasListPerMessage,
  type TagErrors,
  validateFilter,
  validateTagList,
} from '../../../../src/lib/protocol/tags/validation.ts';

const ERRORS: TagErrors = {
  notList: () => new Error('not a list'),
  notString: () => new Error('not a string'),
  invalidTag: (_, tag) => new Error(`invalid, quoted with ${tag.length} characters`),
  overLimit: (_, count, noun) => new Error(`${count} ${noun}`),
  wrongListCount: (_, lists, messages) => new Error(`${lists} lists for ${messages} messages`),
  emptyAlternative: () => new Error('empty alternative'),
};

const distinctTags = (count: number) => Array.from({ length: count }, (_, index) => `t${index}`);

describe('validateTagList', () => {
  it('returns a copy without repeated tags, and counts only those', () => {
    const one = ['a'];
    assert.notEqual(validateTagList(one, 'tags', ERRORS), one);
    const most = distinctTags(TAGS_MAX);
    assert.deepEqual(validateTagList([...most, ...most], 'tags', ERRORS), most);
  });

  for (const [value, message] of [
    ['a', 'not a list'],
    [[1], 'not a string'],
    [['x'.repeat(1000)], 'invalid, quoted with 300 characters'],
    [distinctTags(TAGS_MAX + 1), `${TAGS_MAX + 1} tags`],
  ] as const) {
    it(`rejects: ${message}`, () => {
      assert.throws(() => validateTagList(value, 'tags', ERRORS), { message });
    });
  }
});

describe('hasListPerMessage', () => {
  it('distinguishes one list for all from one list each, and rejects any other count', () => {
    assert.equal(hasListPerMessage(['a', 'b'], 2, 'tags', ERRORS), false);
    assert.equal(hasListPerMessage([['a'], []], 2, 'tags', ERRORS), true);
    assert.throws(() => hasListPerMessage([['a']], 2, 'tags', ERRORS), /1 lists for 2 messages/);
  });
});

describe('validateFilter', () => {
  it('reads a flat list as one alternative', () => {
    assert.deepEqual(validateFilter(['a', 'b'], 'tags', ERRORS), [['a', 'b']]);
    assert.deepEqual(validateFilter([['a'], ['b']], 'tags', ERRORS), [['a'], ['b']]);
  });

  it('rejects an empty alternative, and too many alternatives', () => {
    assert.throws(() => validateFilter([['a'], []], 'tags', ERRORS), /empty alternative/);
    const many = distinctTags(ALTERNATIVES_MAX + 1).map((tag) => [tag]);
    assert.throws(() => validateFilter(many, 'tags', ERRORS), /\d+ alternatives/);
  });
});
