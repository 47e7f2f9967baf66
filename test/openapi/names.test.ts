/**
 * `openapi.yaml` has every header and field that the sources name. The validation of responses cannot
 * show that for requests between nodes, or for a field that is rarely sent.
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { it } from 'node:test';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { DOCUMENT, objects } from '../../harness/openapi/document.ts';
import { PROBLEMS } from '../../src/lib/protocol/problems.ts';

const OBJECTS = [...objects(DOCUMENT)].map(([, value]) => value);
/** A string with a prefix of our own headers, or any name that is read from `headers`. */
const HEADER =
  /(?<=')(?:replicated-log|log|node|master|member|disk|pull)-[a-z-]+(?=')|(?<=\bheaders(?:\[|\.get\()')[a-z-]+/gi;
const STANDARD_HEADER = /^(?:accept|access-control|content|sec-fetch|transfer|user)-/;
/** Strings with such a prefix that are neither headers nor problem types. */
const OTHER_STRINGS = ['disk-full', 'master-url'];
/** The names that a decoder destructures from parsed JSON, or reads from it singly. */
const FIELDS =
  /(?<=const \{)[^{}]+(?=\} =\s+(?:fields|row|change|.* as Fields);)|(?<=[ (]fields\.)\w+\b(?!\()/g;

function findInSources(folders: readonly string[], pattern: RegExp): string[] {
  return folders.flatMap((folder) =>
    readdirSync(`${ROOT}src/lib/${folder}`, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts'))
      .flatMap((file) => textOf(`src/lib/${folder}/${file}`).match(pattern) ?? []),
  );
}

it('describes every header of our own that nodes read or send', () => {
  const described = OBJECTS.flatMap((value) =>
    value.in === 'header' ? [value.name] : Object.keys(value.headers ?? {}),
  ).map((name) => name.toLowerCase());
  const known = new Set([...described, ...Object.keys(PROBLEMS), ...OTHER_STRINGS]);
  const found = findInSources(
    ['protocol', 'server/api', 'server/http', 'server/wire', 'server/replication'],
    HEADER,
  );
  const used = new Set(found.map((name) => name.toLowerCase()));
  assert(used.size > 40, `${used.size} headers`);
  const missing = [...used].filter((name) => !known.has(name) && !STANDARD_HEADER.test(name));
  assert.deepEqual(missing, []);
});

it('describes every field that the decoders read', () => {
  const described = new Set(OBJECTS.flatMap(({ properties = {} }) => Object.keys(properties)));
  const lists = findInSources(['protocol', 'server/wire'], FIELDS);
  const used = new Set(lists.flatMap((list) => list.match(/(?<=(?:^|,)\s*)\w+/g) ?? []));
  assert(used.size > 60, `${used.size} fields`);
  const missing = [...used].filter((name) => !described.has(name));
  assert.deepEqual(missing, []);
});
