/** The rules for tags, their sizes, and the evaluation of filters. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { filterOf } from '../../../../harness/server/core/tags/support.ts';
import { range } from '../../../../harness/support/range.ts';
import {
  brokenTagRule,
  hasTooManyTags,
  haveSameTags,
  isTagString,
  setWriter,
  sizeOfTags,
} from '../../../../src/lib/protocol/tags/tags.ts';
import { placesMatching } from '../../../../src/lib/server/core/tags/index-match.ts';

describe('a tag', () => {
  it('may have 1 to 255 bytes of UTF-8', () => {
    const valid = [
      'a',
      'order:17',
      'a$',
      'a+b=c&d',
      "{it's}",
      'x'.repeat(255),
      '漢'.repeat(85),
      '😀',
    ];
    for (const tag of valid) assert.equal(brokenTagRule(tag), null, tag);
  });

  for (const [rule, tags] of [
    [/1 to 255 bytes/, ['', 'x'.repeat(256), `${'漢'.repeat(85)}x`, `${'x'.repeat(252)}😀`]],
    [/white space/, [...' \t\n\u00a0\u2028\u3000\ufeff\0\x7f\x85,"\\*'].map((it) => `a${it}`)],
    [/begin with \$/, ['$', '$all']],
    [/valid Unicode/, ['\ud800', 'a\udc00']],
  ] as const) {
    it(`is rejected with the rule ${rule}`, () => {
      for (const tag of tags) assert.match(brokenTagRule(tag) ?? '', rule, JSON.stringify(tag));
    });
  }
});

describe('a tag string', () => {
  it('has up to 16 valid tags', () => {
    const strings = ['', range(1, 16).join(), range(1, 17).join(), 'a,', ',', 'a,b c'];
    assert.deepEqual(strings.map(isTagString), [true, true, false, false, false, false]);
  });

  it('equals one with the same tags in another order', () => {
    const others = ['a,b', 'b,a', 'a', 'a,b,c', 'A,b', ''];
    const results = others.map((other) => haveSameTags('a,b', other));
    assert.deepEqual(results, [true, true, false, false, false, false]);
  });

  it('equals one with another writer, or with none', () => {
    for (const other of ['b,a,~by:mail', 'a,b']) assert(haveSameTags('a,b,~by:shop', other));
    assert(!haveSameTags('a,~by:shop', 'b,~by:shop'));
  });

  it('gets its writer as the last tag, in place of any that it claims', () => {
    const claimed = ['', 'a,x~by:b', '~by:ann', '~by:ann,a,~by:'];
    const withWriter = (tag: string) => claimed.map((tags) => setWriter(tags, tag));
    assert.deepEqual(withWriter(''), ['', 'a,x~by:b', '', 'a']);
    assert.deepEqual(withWriter('~by:s'), ['~by:s', 'a,x~by:b,~by:s', '~by:s', 'a,~by:s']);
  });

  it('has too many tags if its writer is the 17th', () => {
    const tagged = [0, 15, 16].map((count) => setWriter(Array(count).fill('a').join(), '~by:s'));
    assert.deepEqual(tagged.map(hasTooManyTags), [false, false, true]);
  });

  it('counts as its bytes plus 20 for each tag', () => {
    assert.deepEqual(['', 'a', 'a,漢'].map(sizeOfTags), [0, 21, 45]);
  });
});

describe('a filter', () => {
  it('matches a message with all tags of one alternative, compared as bytes', () => {
    const filter = filterOf('a,b', '\u00e9');
    const strings = ['b,x,a', '\u00e9', 'a', 'ab', 'A,B', 'e\u0301', ''];
    assert.deepEqual(
      strings.filter((tags) => filter.matches(tags)),
      ['b,x,a', '\u00e9'],
    );
  });

  it('is hashed again for a log with another secret', () => {
    const filter = filterOf('a');
    assert.notDeepEqual(filter.hashes([1, 2]), filter.hashes([3, 4]));
  });

  it('looks up each tag once, and no further tag of an alternative that has no match', () => {
    const places = [[1, 2, 5], [2, 3, 5], [], [9], [0, 2]];
    const lookups: number[] = [];
    const found = placesMatching([[0, 1], [2, 3], [4], [0, 4]], (hash) => {
      lookups.push(hash);
      return places[hash] as number[];
    });
    assert.deepEqual({ found, lookups }, { found: [0, 2, 5], lookups: [0, 1, 2, 4] });
  });
});
