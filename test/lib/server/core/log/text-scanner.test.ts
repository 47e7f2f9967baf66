import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Dice, seeds } from '../../../../../harness/server/support.ts';
import { NO_TEXT, TextScanner } from '../../../../../src/lib/server/core/log/text-scanner.ts';

/**
 * The end of `text`, relative to its own start, when it is scanned at offset `before` of a buffer.
 */
function endIn(text: string | Uint8Array, before: number): number {
  const whole = Buffer.concat([Buffer.alloc(before, '"'), Buffer.from(text)]);
  const end = new TextScanner(whole).findEnd(before);
  // A view with a byte offset must not read the bytes before it, nor misalign its words.
  const view = new TextScanner(whole.subarray(before)).findEnd(0);
  assert.equal(view, end === NO_TEXT ? NO_TEXT : end - before);
  return view;
}

describe('TextScanner', () => {
  it('finds the end of JSON.stringify output at any alignment', () => {
    for (const seed of seeds(2000)) {
      const text = JSON.stringify(new Dice(seed).text(20));
      const bytes = Buffer.from(`${text},"`);
      assert.equal(endIn(bytes, seed % 9), bytes.length - 2, text);
    }
  });

  it('accepts each UTF-16 code unit only in the form that JSON.stringify writes', () => {
    for (let code = 0; code < 0x300; code += 1) {
      const written = JSON.stringify(String.fromCharCode(code));
      assert.equal(endIn(`${written} `, code % 4), Buffer.byteLength(written), written);
      const hex = code.toString(16).padStart(4, '0');
      for (const digits of new Set([hex, hex.toUpperCase()])) {
        const escaped = `"\\u${digits}"`;
        assert.equal(endIn(escaped, code % 4), escaped === written ? 8 : NO_TEXT, escaped);
      }
    }
  });

  it('rejects all other escapes', () => {
    for (let code = 0; code < 0x80; code += 1) {
      const escaped = `"\\${String.fromCharCode(code)}"`;
      const isOurs = '"\\bfnrt'.includes(String.fromCharCode(code));
      assert.equal(endIn(`${escaped}"`, code % 4), isOurs ? 4 : NO_TEXT, escaped);
    }
  });

  it('rejects unescaped control characters', () => {
    for (let code = 0; code < 0x20; code += 1) {
      for (const place of [0, 1, 2, 3, 4, 5, 6, 7]) {
        const text = `"${'x'.repeat(place)}${String.fromCharCode(code)}xxxxxxxx"`;
        assert.equal(endIn(text, 0), NO_TEXT, JSON.stringify(text));
      }
    }
  });

  it('rejects input without an opening or closing quote', () => {
    for (const text of ['', '"', 'a"', '"abc', '"abcdefghijkl', '"\\', '"\\"', '"\\u', '"\\u00']) {
      for (const before of [0, 1, 2, 3]) assert.equal(endIn(text, before), NO_TEXT, text);
    }
  });
});

describe('TextScanner.isAscii', () => {
  it('is false from the first non-ASCII text until `restart`', () => {
    const scanner = new TextScanner(Buffer.from('"abc","ä",'));
    const isAsciiAfter = (start: number) => scanner.findEnd(start) !== NO_TEXT && scanner.isAscii;
    assert.deepEqual([0, 6, 0].map(isAsciiAfter), [true, false, false]);
    scanner.restart();
    assert(isAsciiAfter(0));
  });
});
