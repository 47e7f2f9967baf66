/** Checks that docs/build/sql.md and jobs.md quote code that the tests in `e2e/outbox/` run. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readSection, textOf } from '../../../../harness/manual/pages.ts';

const ORM_APP = 'harness/sdk/postgres/orm-app';
/** The modules of orm-app/ that run each row of the table of libraries. */
const MODULES = [
  'pg',
  'typeorm',
  'prisma-7',
  'prisma-8',
  'drizzle-pg',
  'kysely',
  'postgres-js-4',
  'bun-sql',
];

const removeIndentation = (code: string) => code.replaceAll(/^ +/gm, '');

function assertQuotes(text: string, path: string): void {
  const source = removeIndentation(textOf(path));
  const excerpts = [...text.matchAll(/^```ts\n([\s\S]*?)^```$/gm)];
  assert(excerpts.length > 0);
  for (const [, code = ''] of excerpts) assert(source.includes(removeIndentation(code)), code);
}

it('finds each excerpt of docs/build/sql.md in the example', () => {
  assertQuotes(textOf('docs/build/sql.md'), 'examples/sql/src/bookings.ts');
});

it('finds each excerpt of "Slow jobs and many tenants" in the document service', () => {
  const section = readSection('docs/build/jobs.md', 'Slow jobs and many tenants');
  assertQuotes(section, 'examples/sql/src/documents.ts');
});

it('pins the packages that the example shares with this project to the same versions', () => {
  const { devDependencies: ours } = JSON.parse(textOf('package.json'));
  const { dependencies, devDependencies } = JSON.parse(textOf('examples/sql/package.json'));
  assert.match(dependencies['replicated-log'], /^file:/);
  for (const [name, version] of Object.entries({ ...dependencies, ...devDependencies }))
    if (name in ours) assert.equal(version, ours[name], name);
});

it('lists only the calls and the versions of libraries that orm-app runs', () => {
  const [, section = ''] = textOf('docs/build/sql.md').split('## Drivers and ORMs');
  const [, ...rows] = section.match(/^\| .*/gm) ?? [];
  const pins = textOf(`${ORM_APP}/package.json`) + textOf(`${ORM_APP}/drizzle-1/package.json`);
  assert.equal(rows.length, MODULES.length);
  for (const [index, row] of rows.entries()) {
    const [, versions = '', ...calls] = row.split(' | ');
    const source = textOf(`${ORM_APP}/${MODULES[index]}.ts`);
    for (const [, code = ''] of calls.join().matchAll(/`(.+?)`/g))
      assert(source.includes(code), code);
    for (const version of versions.split(', '))
      assert.match(pins, new RegExp(`["@]${version}[."]`));
  }
});

it('has no registry URL in the lock file of orm-app', () => {
  assert.doesNotMatch(textOf(`${ORM_APP}/package-lock.json`), /"resolved": "\w+:\/\//);
});
