import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { NOT_TEXT } from '../../../../harness/support/not-text.ts';
import { decodeText, describeInvalidJson } from '../../../../src/lib/server/wire/text.ts';

const decode = (bytes: Uint8Array) => decodeText(bytes, (reason) => new Error(reason));

describe('decodeText', () => {
  it('drops only a leading byte order mark', () => {
    assert.equal(decode(Buffer.from('\ufeffé\ufeff\ufffd\r\n')), 'é\ufeff\ufffd\r\n');
  });

  for (const [name, encode] of Object.entries(NOT_TEXT)) {
    it(`rejects ${name}`, () => assert.throws(() => decode(encode('a')), /; save it as UTF-8$/));
  }
});

describe('describeInvalidJson', () => {
  it("shortens the parser's message without splitting a surrogate pair", () => {
    const text = describeInvalidJson(new SyntaxError(`a${'🎉'.repeat(100_000)}`));
    assert(text.length < 400 && text.isWellFormed(), text);
  });
});
