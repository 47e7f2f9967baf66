import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { bytes, itRejects } from '../../../../harness/server/wire/rejection-tables.ts';
import { parseJson, requireObject, toUtf8 } from '../../../../src/lib/server/wire/fields.ts';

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

describe('toUtf8', () => {
  it('converts UTF-16 in either byte order, with or without a byte order mark', () => {
    const text = '{"a":"é漢"}';
    const little = Buffer.from(text, 'utf16le');
    const marked = Buffer.concat([Buffer.from([0xff, 0xfe]), little]);
    for (const sent of [little, marked]) {
      assert.equal(Buffer.from(toUtf8(sent)).toString(), text);
      assert.equal(Buffer.from(toUtf8(Buffer.from(sent).swap16())).toString(), text);
    }
  });

  it('returns UTF-8 unchanged', () => {
    for (const sent of ['', '1', '{"a":"é漢"}', '\ufeff{}'].map(bytes)) {
      assert.equal(toUtf8(sent), sent);
    }
  });

  // What is left of UTF-16 after `curl -d`.
  const rest = Buffer.from('\xff\xfe{"a":1}', 'latin1');
  const parse = (sent: Uint8Array) => parseJson(toUtf8(sent));
  itRejects(parse, 'bad-json', [[/UTF-16.*curl -d/, rest, rest.subarray(0, 3)]]);
});

describe('requireObject', () => {
  const known =
    /unknown field 'delayMs'; known fields: message, messages, w, expectedLength, tags, unless; 'delayMs' is for PUT \/faults/;
  itRejects<unknown>((value) => requireObject(value, 'POST /messages'), 'bad-request', [
    [known, { delayMs: 1 }],
    [/the JSON was encoded twice/, '{"message":"a"}'],
  ]);
});
