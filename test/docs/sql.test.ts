/** Checks that docs/build/sql.md quotes code that the tests in `test/neighbours/` run. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { textOf } from './pages.ts';

const SOURCES = [
  'examples/sql/src/bookings.ts',
  'test/neighbours/orm-app/drizzle.ts',
  'test/neighbours/orm-app/kysely.ts',
];

const removeIndentation = (code: string) => code.replaceAll(/^ +/gm, '');

it('finds each excerpt of docs/build/sql.md in the example or in an adapter', () => {
  const sources = removeIndentation(SOURCES.map(textOf).join(''));
  const excerpts = [...textOf('docs/build/sql.md').matchAll(/^```ts\n([\s\S]*?)^```$/gm)];
  assert(excerpts.length > 0);
  for (const [, code = ''] of excerpts) assert(sources.includes(removeIndentation(code)), code);
});

it('pins the packages that the example shares with this project to the same versions', () => {
  const { devDependencies: ours } = JSON.parse(textOf('package.json'));
  const { dependencies, devDependencies } = JSON.parse(textOf('examples/sql/package.json'));
  assert.match(dependencies['replicated-log'], /^file:/);
  for (const [name, version] of Object.entries({ ...dependencies, ...devDependencies }))
    if (name in ours) assert.equal(version, ours[name], name);
});
