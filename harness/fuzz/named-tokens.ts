/** Fuzzes the parser of `TOKENS_FILE`. It must throw only its own error, and grant only what the file says. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import * as fc from 'fast-check';
import { isTagString } from '../../src/lib/protocol/tags/tags.ts';
import { InvalidTokensFile, parseNamedTokens } from '../../src/lib/server/wire/named-tokens.ts';
import { deepJson, halfValid, json, mutated, text, weighted } from './arbitraries.ts';
import { type Property, pure } from './property.ts';

const name = fc.stringMatching(/^[a-z][a-z0-9._-]{0,31}$/);
const digest = fc.nat(10_000).map((n) => hash('sha256', `token ${n}`));
const role = fc.constantFrom('read', 'append', 'admin');
const sha256 = fc.array(digest, { maxLength: 3 });
const reads = fc.array(fc.constantFrom('order', 'größe', '{', '~by:a'), { minLength: 1 });
const validEntry = fc.oneof(
  fc.record({ role, sha256 }),
  fc.record({ role: fc.constant('read'), sha256, reads }),
);
const validFile = fc.dictionary(name, validEntry, { maxKeys: 4 });
const anyFile = fc.dictionary(
  weighted([9, name], [1, text]),
  weighted<unknown>([5, validEntry], [4, halfValid({ role, sha256, reads })], [1, json]),
  { maxKeys: 3 },
);

/** Returns whether the parser has accepted the file. */
function checkFile(bytes: Buffer): boolean {
  let tokens: ReturnType<typeof parseNamedTokens>;
  try {
    tokens = parseNamedTokens(bytes);
  } catch (error) {
    assert(error instanceof InvalidTokensFile, String(error));
    assert.doesNotMatch(error.message, /[\da-f]{40}|[^ -~]/);
    return false;
  }
  const entries = Object.entries<Record<string, string[]>>(
    JSON.parse(new TextDecoder().decode(bytes)),
  );
  const expected = entries.flatMap(([name, entry]) =>
    [entry.sha256 ?? []]
      .flat()
      .map((each) => [each.toLowerCase(), name, entry.role, entry.reads?.toSorted() ?? null]),
  );
  const granted = [...tokens].map(([key, token]) => [key, token.name, token.role, token.reads]);
  assert.deepEqual(granted, expected);
  for (const token of tokens.values()) {
    assert(['read', 'append', 'admin'].includes(token.role));
    assert(token.reads === null || token.role === 'read');
    assert(isTagString(`~by:${token.name}`) && !token.name.includes(','));
  }
  return true;
}

const toBytes = (value: unknown) => Buffer.from(JSON.stringify(value));

export const namedTokenProperties: readonly Property[] = [
  pure('valid tokens files', 0.005, validFile, (file) => {
    const digests = Object.values(file).flatMap((entry) => entry.sha256);
    assert.equal(checkFile(toBytes(file)), new Set(digests).size === digests.length);
  }),
  pure(
    'damaged tokens files',
    0.03,
    fc.oneof(
      anyFile.map(toBytes),
      mutated(validFile.map((file) => JSON.stringify(file, null, 1))),
      weighted([20, json.map(toBytes)], [1, deepJson.map((source) => Buffer.from(source))]),
    ),
    (bytes) => void checkFile(bytes),
  ),
];
