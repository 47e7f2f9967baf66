/** The parser of `TOKENS_FILE`. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { describe, it } from 'node:test';
import { NOT_TEXT } from '../../../../harness/support/not-text.ts';
import {
  InvalidTokensFile,
  parseNamedTokens,
  READS_MAX,
} from '../../../../src/lib/server/wire/named-tokens.ts';

const SECRET = 'rl_Pasted-by-mistake';
const A = hash('sha256', 'a');
const B = hash('sha256', 'b');
const SHARED = { CLUSTER_TOKEN: 'cluster', API_TOKEN: 'api', READ_TOKEN: null };

const parse = (file: string | Uint8Array) => parseNamedTokens(Buffer.from(file), SHARED);
const withKim = (fields: object) =>
  JSON.stringify({ kim: { role: 'read', sha256: [A], ...fields } });

describe('a valid tokens file', () => {
  const entries = {
    billing: { role: 'append', sha256: [A, B] },
    kim: { role: 'read', sha256: [hash('sha256', 'k')], reads: ['b', '~by:billing', 'a'] },
    gone: { role: 'admin', sha256: [] },
  };
  const clean = JSON.stringify(entries, null, 2);

  it('has a token for each digest', () => {
    const tokens = [...parse(clean).values()].map(({ name, role, reads }) => [name, role, reads]);
    assert.deepEqual(tokens, [
      ['billing', 'append', null],
      ['billing', 'append', null],
      ['kim', 'read', ['a', 'b', '~by:billing']],
    ]);
    assert.equal(parse(clean).get(B)?.digest, B);
  });

  it('may have no entries', () => assert.equal(parse('{}').size, 0));

  it('may have one digest instead of a list', () => {
    assert.deepEqual(parse(withKim({ sha256: A })), parse(withKim({})));
  });

  for (const [form, text] of Object.entries({
    'a byte order mark': `\ufeff${clean}`,
    CRLF: `${clean}\n`.replaceAll('\n', '\r\n'),
    'an uppercase digest, as PowerShell prints it': clean.replace(A, A.toUpperCase()),
  })) {
    it(`gives the same tokens with ${form}`, () => assert.deepEqual(parse(text), parse(clean)));
  }
});

describe('a tokens file is invalid, and its error quotes no value,', () => {
  const entry = (digest: string) => `{"role":"read","sha256":["${digest}"]}`;
  const cases: Record<string, [file: string | Uint8Array, message: RegExp]> = {
    'if it is empty': [' \n', /^is empty; write \{\}/],
    'with a trailing comma': [`{"kim":${entry(A)},\n}`, /^is not valid JSON \(line 2 column 1\)$/],
    'with only a token': [SECRET, /^is not valid JSON$/],
    'with a list': ['[]', /object with a field for each name, not a list/],
    'with a token as a name': [`{"kim":${entry(A)},"${SECRET}":{}}`, /invalid name in entry 2/],
    'with a name of 33 characters': [`{"${'a'.repeat(33)}":${entry(A)}}`, /invalid name/],
    'with a comma in a name': [`{"a,b":${entry(A)}}`, /invalid name/],
    'with a token as an entry': [`{"kim":"${SECRET}"}`, /"kim" must be an object/],
    'with a repeated name': [`{"kim":${entry(A)},"k\\u0069m":${entry(B)}}`, /name "kim" twice/],
    'with a repeated field': [
      `{"ann":${entry(B)},"kim":{"reads":["{"],"role":"read","sha256":["${A}"],"reads":["b"]}}`,
      /field "reads" twice/,
    ],
    'with an unknown field': [withKim({ writes: ['a'] }), /"kim" has a field other than/],
    'with an unknown role': [withKim({ role: 'write' }), /"role" read, append or admin/],
    'without digests': [withKim({ sha256: undefined }), /needs digests/],
    'with a token as a digest': [withKim({ sha256: [SECRET] }), /64 hex digits/],
    'with a nested digest': [withKim({ sha256: [[A]] }), /64 hex digits/],
    'with a digest twice': [withKim({ sha256: [A, A.toUpperCase()] }), /a token of "kim"/],
    'with a digest for two names': [
      `{"ann":${entry(A)},"kim":${entry(A)}}`,
      /"kim" has the digest of a token of "ann"/,
    ],
    'with the digest of an unset variable': [withKim({ sha256: [hash('sha256', '')] }), /empty/],
    'with the digest of API_TOKEN': [withKim({ sha256: [hash('sha256', 'api')] }), /of API_TOKEN/],
    'with the digest of CLUSTER_TOKEN': [
      withKim({ sha256: [hash('sha256', 'cluster')] }),
      /of CLUSTER_TOKEN/,
    ],
    'with reads for an append token': [withKim({ role: 'append', reads: ['a'] }), /only with/],
    'with empty reads': [withKim({ reads: [] }), /1 to 256 tags/],
    'with null as reads': [withKim({ reads: null }), /1 to 256 tags/],
    'with too many reads': [withKim({ reads: Array(READS_MAX + 1).fill('a') }), /1 to 256 tags/],
    'with a wildcard in reads': [withKim({ reads: ['order:*'] }), /needs whole tags/],
  };
  for (const [encoding, encode] of Object.entries(NOT_TEXT))
    cases[`in ${encoding}`] = [encode(withKim({})), /save it as UTF-8/];

  for (const [name, [file, message]] of Object.entries(cases)) {
    it(name, () => {
      assert.throws(
        () => parse(file),
        (error: Error) => {
          assert(error instanceof InvalidTokensFile);
          assert.match(error.message, message);
          return !error.message.includes(SECRET.slice(0, 8));
        },
      );
    });
  }
});
