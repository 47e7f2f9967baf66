/** Each stored format is in a fixture, so that no other test here passes on data that lacks its format. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { FORMAT as OUTBOX_FORMAT } from '../../src/lib/sdk/postgres/table.ts';
import { FIXTURES, openFixture } from './fixtures.ts';
import { FORMATS, type Format, findFiles } from './formats.ts';

for (const format of Object.keys(FORMATS) as Format[]) {
  const { scenario, commit } = FORMATS[format];
  it(`the fixture '${scenario}' of ${commit} has the format ${format}`, (t) => {
    assert((FIXTURES[scenario] as readonly string[]).includes(commit), 'no test opens it');
    assert.notDeepEqual(findFiles(openFixture(t, scenario, commit).root, format), []);
  });
}

it('FORMATS has each format that the sources name', () => {
  const paths = readdirSync('src/lib', { recursive: true, encoding: 'utf8' });
  const named = paths
    .filter((path) => path.endsWith('.ts'))
    .map((path) => readFileSync(join('src/lib', path), 'utf8'))
    .flatMap(
      (text) => text.match(/(?<=['"])(?:replicated-log[a-z-]*|streams)\/\d+(?=['" ])/g) ?? [],
    );
  assert(named.includes('replicated-log/2'));
  const missing = [...named, `outbox tables ${OUTBOX_FORMAT}`].filter((name) => !(name in FORMATS));
  assert.deepEqual(missing, []);
});
