import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { each, itRejects } from '../../../../harness/server/wire/rejection-tables.ts';
import { BATCH_MESSAGES_MAX } from '../../../../src/lib/protocol/limits.ts';
import { parseAppend, parseW, parseWText } from '../../../../src/lib/server/wire/append-body.ts';

describe('parseAppend', () => {
  const parse = (body: unknown) => parseAppend(body, 10);

  const lengths = [null, '1', -1, 1.5, true].map((n) => ({ message: 'a', expectedLength: n }));
  itRejects<unknown>(parse, 'bad-request', [
    [/not null/, null],
    [/not a list/, []],
    [/not a string/, 'a'],
    [/not a number/, 7],
    [/either 'message' .* or 'messages'/, {}, { message: 'a', messages: ['a'] }],
    [/unknown field 'user'; .*; if this is the message, .*JSON\.stringify/, { user: 'anna' }],
    [
      /unknown field 'W'; known fields: message, messages, w, expectedLength, tags, unless$/,
      { message: 'a', W: 1 },
    ],
    [/unknown field '__proto__'/, JSON.parse('{"message":"a","__proto__":{}}')],
    [/'message' must be a string, not a number/, { message: 7 }],
    [/'message' must be a string, not an object; .*JSON\.stringify/, { message: { user: 'anna' } }],
    [/'message' must be a string, not null$/, { message: null }],
    [/'message' must be a string, not a list; use 'messages' for a batch/, { message: ['a'] }],
    [/'expectedLength' must be an integer from 0; got/, ...lengths],
    [/'message' has a lone surrogate/, { message: '\ud800' }],
    [/'messages' must be a list of 1 to 10000 strings/, ...each({ messages: ['a', []] })],
    [/'messages\[1\]' must be a string, not a boolean; .*JSON/, { messages: ['a', true] }],
    [/'messages\[1\]' has a lone surrogate/, { messages: ['a', '\udc00'] }],
  ]);
  itRejects(parse, 'content-too-large', [
    [/'message' has 12 bytes; the limit for a message is 10/, { message: 'éééééé' }],
    [/'messages\[1\]' has 11 bytes/, { messages: ['a', 'x'.repeat(11)] }],
  ]);
  itRejects(parse, 'bad-w', [
    [/got a string/, { message: 'a', w: '2' }],
    [/got null/, { message: 'a', w: null }],
  ]);

  it(`accepts a batch of ${BATCH_MESSAGES_MAX} messages, and rejects one more`, () => {
    const batch = (count: number) => ({ messages: Array<string>(count).fill('') });
    assert.equal(parse(batch(BATCH_MESSAGES_MAX)).messages.ends.length, BATCH_MESSAGES_MAX);
    assert.throws(() => parse(batch(BATCH_MESSAGES_MAX + 1)), { problem: 'bad-request' });
  });

  it('rejects an oversized message with 413 and the limit', () => {
    const expected = { status: 413, fields: { limit: 8 } };
    assert.throws(() => parseAppend({ message: 'too large' }, 8), expected);
  });
});

describe('parseW', () => {
  for (const w of [1, 3, 'majority', 'all', Number.MAX_SAFE_INTEGER]) {
    it(`accepts ${w}`, () => assert.equal(parseW(w), w));
  }
  it('ignores the case of majority and all', () => {
    assert.deepEqual(['Majority', ' ALL '].map(parseW), ['majority', 'all']);
  });

  const rule = /w must be an integer from 1/;
  itRejects<unknown>(parseW, 'bad-w', [
    [rule, 0, -1, 1.5, 2 ** 53, Number.NaN, '2', 'ALLE', '', true, null, [1], {}, undefined],
    [/got a string: send the number 2 without quotes \(httpie: w:=2\)$/, '2'],
    [/got a string$/, '0', '1.5', 'two', ''],
  ]);
});

describe('parseWText', () => {
  it('parses numbers, majority and all', () => {
    const texts = ['2', '007', 'all', 'majority', 'Majority', 'ALL'];
    assert.deepEqual(texts.map(parseWText), [2, 7, 'all', 'majority', 'majority', 'all']);
  });
  for (const text of ['', '0', '-1', '+1', '1.0', '1e3', '0x1', ' 1', 'Alle', '1234567890123456']) {
    it(`rejects '${text}'`, () => assert.throws(() => parseWText(text), { problem: 'bad-w' }));
  }
});
