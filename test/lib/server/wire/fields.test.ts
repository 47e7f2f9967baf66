import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { bytes, itRejects } from '../../../../harness/server/wire/rejection-tables.ts';
import { parseJson, requireObject } from '../../../../src/lib/server/wire/fields.ts';
import { readFrame } from '../../../../src/lib/server/wire/frame.ts';

describe('parseJson', () => {
  const parse = (text: string) => parseJson(bytes(text));

  it('parses UTF-8 JSON, with or without a byte order mark', () => {
    assert.deepEqual(parse('{"a":"é"}'), { a: 'é' });
    assert.equal(parse('\ufeff1'), 1);
  });

  it('rejects invalid UTF-8, without affecting the next call', () => {
    const expected = { problem: 'bad-json', message: /not valid UTF-8/ };
    assert.throws(() => parseJson(Uint8Array.of(0x22, 0xc3, 0x22)), expected);
    assert.equal(parse('"é"'), 'é');
  });

  it("reports the parser's message", () => {
    assert.throws(() => parse('{"message":Hello}'), /not valid JSON: .*Unexpected .*Hello/);
  });

  const [first, again] = [
    '{"message":"first","message":"second"}',
    '{"mess\\u0061ge":1,"message":2}',
  ];
  itRejects(parse, 'bad-request', [
    [/'message' is given twice/, first, again],
    [/'w' is given twice/, '{"w":1,"message":"a\\\\","w" : 1}'],
    [/'' is given twice/, '\ufeff {"a":{"a":[{}]},"":"","b":[",",{"":1}],"":2}'],
  ]);
  itRejects(parse, 'bad-json', [[/not valid JSON/, '', '{', '{a:1}', '[1,]', '1 2', 'NaN']]);

  const withoutDuplicates = [
    '{"message":"{\\"message\\":1,\\"message\\":2}"}',
    '{"a":{"b":1,"c":2},"b":["b","b",{"a":1}],"c":"a"}',
    '[{"a":1},{"a":1}]',
    '{ }',
  ];
  for (const text of withoutDuplicates) {
    it(`accepts ${text}`, () => assert.deepEqual(parse(text), JSON.parse(text)));
  }
});

describe('a frame that is not JSON', () => {
  it('gets an error that quotes none of it, because nodes log that error', () => {
    const expected = { problem: 'bad-json', message: 'the body is not valid JSON' };
    assert.throws(() => readFrame(bytes('{"messages":["a",secret]}')), expected);
  });
});

describe('requireObject', () => {
  const known =
    /unknown field 'delayMs'; known fields: message, messages, w, expectedLength, tags, unless; 'delayMs' is for PUT \/faults/;
  itRejects<unknown>((value) => requireObject(value, 'POST /messages'), 'bad-request', [
    [known, { delayMs: 1 }],
    [/the JSON was encoded twice/, '{"message":"a"}'],
  ]);
});
