/** How the web UI indents and colours JSON without changing its source text. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openPage } from '../../../harness/ui/page.ts';

const load = openPage({});
const { indentedTokens, isJsonContainer, jsonTokens } = await load('data/json-tokens.js');
const { cutExcerpt } = await load('data/message-cache.js');
const indent = (json: string) => [...indentedTokens(json)].map(({ text }) => text).join('');

describe('JSON in the web UI', () => {
  it('keeps the spelling of every number and string', () => {
    const numbers = ['1234567890123456789', '10.10', '1e400', '-0', '1E+2', '0.0e-0'];
    const strings = ['"\\u00e9"', '"\\/"', '"\\ud800"', '"\\\\"', '"\\""', '"a, {b}: [c]"', '""'];
    for (const value of [...numbers, ...strings])
      assert.equal(indent(`[${value},${value}]`), `[\n  ${value},\n  ${value}\n]`);
  });

  it('keeps duplicate keys and the order of integer keys', () => {
    assert.equal(indent('{"2":0,"1":0,"2":1}'), '{\n  "2": 0,\n  "1": 0,\n  "2": 1\n}');
  });

  it('indents like JSON.stringify, whatever the stored whitespace', () => {
    for (const value of [{}, [], [[], {}, [[]]], { a: { b: [1, null, { c: true }], d: {} } }]) {
      for (const space of ['', '\t', '\r\n '])
        assert.equal(
          indent(` ${JSON.stringify(value, null, space)}\n`),
          JSON.stringify(value, null, 2),
        );
    }
    assert.equal(indent('[ { } , [\n] ]'), '[\n  {},\n  []\n]');
  });

  it('indents 20 levels, and keeps deeper levels on one line', () => {
    const json = `${'['.repeat(50_000)}1,2${']'.repeat(50_000)}`;
    const indented = indent(json);
    assert.equal(indented.replace(/\s/g, ''), json);
    assert.equal(indented.split('\n').length, 41);
  });

  it('distinguishes keys, strings, numbers and literals', () => {
    const tokens = [...jsonTokens('{"a" :"b:","c":[-1.5e3,false]}')];
    assert.deepEqual(
      tokens.filter(({ kind }) => kind !== 'punctuation').map(({ kind }) => kind),
      ['key', 'space', 'string', 'key', 'number', 'literal'],
    );
  });

  it('treats scalars and invalid JSON as plain text', () => {
    for (const text of ['', '17', '"a"', '[INFO] started', '{"a":1', '{"a":1} {"a":2}'])
      assert.equal(isJsonContainer(text), false, text);
  });

  it('colours an excerpt that starts inside a string of 1 MiB', () => {
    const text = `{"a":"${'\\"'.repeat(2 ** 19)}1","b":2}`;
    const { tokens = [] } = cutExcerpt({ text, length: text.length, tokens: [] }, text.length - 9);
    assert.deepEqual(
      tokens.map((token: { kind: string; text: string }) => `${token.kind[0]} ${token.text}`),
      ['p …', 's 1"', 'p ,', 'k "b"', 'p :', 'n 2', 'p }'],
    );
  });
});
