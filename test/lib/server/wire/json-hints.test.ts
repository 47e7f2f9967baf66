/**
 * Hints for `{"message":"Hello","w":2}` as shells, editors and tools mangle it, and for other
 * common first attempts.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withinDeadline } from '../../../../harness/support/time.ts';
import { isUnquoted, jsonHintFor } from '../../../../src/lib/server/wire/json-hints.ts';

const table: [text: string, mistake: RegExp | null][] = [
  [' \r\n', /empty/],
  ['{\0"\0a\0', /UTF-16/],
  ['// today\n{"message":"Hello"}', /begins with a comment/],
  ['```json\n{"message":"Hello"}\n```', /Markdown backticks/],
  ['{"message":"Hello","w":NaN}', /JavaScript/],
  ['{message:Hello,w:2}', /shell has removed its double quotes/],
  ['[object Object]', /JSON.stringify/],
  ['message=Hello&w=2', /form data/],
  ['hello.json', /file name.*@/],
  ['Hello', /plain text/],
  ['{\\"message\\":\\"Hello\\",\\"w\\":2}', /backslashes before its quotes/],
  [`'{"message":"Hello"}'`, /single quotes around it/],
  [`{'message': 'Hello'}`, /has single quotes/],
  ['{\u201cmessage\u201d:\u201cHello\u201d}', /curly quotes/],
  ['{"message":"it\'s \u201cso\u201d # , }",}', /trailing comma/],
  ['{"message":"Hello","w":None}', /Python/],
  ['{"message":"Hello" /* all */}', /comment/],
  ['{"message":"Hello", w:2}', /name has no double quotes/],
  ['{message:"Hello"}', /name has no double quotes/],
  ['{"message":"say "hi" now"}', /double quote in a string/],
  ['{"message":"a"}\n{"message":"b"}', /several objects/],
  ['{"message":"Hello" "w":2}', /comma or a colon/],
  ['{"message":"two\nlines"}', /line break/],
  ['{"message":"C:\\Users"}', /backslash in a string/],
  ['{"message":"C:\\\\Users", "w":}', null],
  ['{"message":"Hello"', /ends too early/],
  [`{"message":"${'x'.repeat(5000)}",}`, null],
];

describe('jsonHintFor', () => {
  for (const [text, hint] of table) {
    it(`explains ${JSON.stringify(text.slice(0, 60))}`, () => {
      assert.throws(() => JSON.parse(text));
      const found = jsonHintFor(text);
      if (hint === null) assert.equal(found, null);
      else assert.match(String(found), hint);
    });
  }

  it('stays fast on input crafted for regex backtracking', () => {
    for (const part of ['"\\"', '\\', '"', "'", '{a', ' ', '{ a:', 'a.']) {
      const long = part.repeat(1_000_000);
      // Only a body of up to 4,096 characters reaches every pattern.
      for (const text of [long, long.slice(0, 4096)]) withinDeadline(() => jsonHintFor(text));
    }
  });
});

describe('isUnquoted', () => {
  // PowerShell 5.1. The second is a message with a space, whose rest curl takes for a URL.
  const powershell = ['{message:Hello,w:2}', '{message:Hello', '{messages:[a,b],w:majority}'];
  // cmd, which keeps the single quotes.
  const cmd = ["'{message:Hello,w:2}'", "'{message:Hello world,w:2}'", "'{message:", "'{"];
  for (const text of [...powershell, '{ message: Hello }', ...cmd])
    it(`is true for ${text}`, () => assert(isUnquoted(text)));

  for (const text of ['{"message":"a"}', '{message:"a"}', `'{"message":"a"}'`, '{', 'Hello', '']) {
    it(`is false for '${text}'`, () => assert(!isUnquoted(text)));
  }
});
