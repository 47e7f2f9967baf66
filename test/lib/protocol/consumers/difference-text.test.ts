import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { settingsOf } from '../../../../harness/server/consumers/consumer-harness.ts';
import {
  explainDifference,
  formatFilterCommand,
} from '../../../../src/lib/protocol/consumers/difference-text.ts';

describe('consumer-differs', () => {
  it('names the consumer and both filters, and ends with the command', () => {
    const [existing, requested] = [[['a', 'b']], [['a'], ['b']]].map((tags) => ({ tags }));
    assert.match(
      explainDifference('c', 'tags', settingsOf(existing), settingsOf(requested)),
      /'c' gets the messages tagged a and b, .* tagged a or b\. Unless .*: replicated-log consumers filter c --tags a --tags b$/,
    );
  });

  it('names both values of another setting', () => {
    assert.match(
      explainDifference('c', 'from', settingsOf({ from: 'end' }), settingsOf()),
      /'c' has "end" as 'from', which cannot change to null/,
    );
  });

  it('names orderBy if it differs as well as the filter', () => {
    const requested = settingsOf({ tags: [['a']], orderBy: 'k:' });
    assert.match(
      explainDifference('c', 'tags', settingsOf(), requested),
      /tagged a\. The consumer also has null as 'orderBy', which cannot change to "k:", .* --tags a$/,
    );
  });

  it('abbreviates the largest filter, and prints no part of it as a command', () => {
    const tags = new Array(32).fill(new Array(16).fill('x'.repeat(255)));
    const text = explainDifference('c', 'tags', settingsOf(), settingsOf({ tags }));
    assert.match(text, /gets all messages, .*x\.\.\..* filter c --help$/);
    assert.ok(text.length < 5000);
  });

  for (const [filter, flags] of [
    [null, '--all'],
    [[['a', 'order:17']], '--tags a,order:17'],
    [[["it's", 'a;b']], "--tags 'it'\\''s,a;b'"],
    [[['-a']], '--tags=-a'],
  ] as const) {
    it(`writes ${flags} for a shell`, () => {
      assert.equal(formatFilterCommand('c', filter), `replicated-log consumers filter c ${flags}`);
    });
  }
});
