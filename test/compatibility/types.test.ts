/** Programs written against the types of a release compile with the current types. */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { ROOT } from '../docs/pages.ts';
import { missingHistory, RELEASES, releasedFolder } from '../releases/history.ts';
import { newDirectory } from '../support/directory.ts';
import { compile } from './compiler.ts';
import { programsFor } from './declarations.ts';
import { assertCompatible, type Broken } from './guard.ts';

/** Hand-written programs that resemble those of users. */
const PROGRAMS = 'test/compatibility/types';

/**
 * Emits the declarations of a client and copies the sample programs beside them. Returns the path
 * of the declarations.
 */
function declare(client: string, folder: string): string {
  const outDir = join(folder, 'src');
  cpSync(join(ROOT, PROGRAMS), join(folder, PROGRAMS), { recursive: true });
  const emit = { declaration: true, emitDeclarationOnly: true, noCheck: true };
  const options = { ...emit, rootDir: dirname(client), outDir };
  assert.deepEqual(compile(folder, [client], options), []);
  return join(outDir, 'client.d.ts');
}

/**
 * Finds code that compiles with the types of the release in this folder, but not with the current
 * types, which `declare` has written to the folder `current`.
 */
function brokenSince(folder: string, current: string): Broken[] {
  const old = declare(join(folder, 'src/client.ts'), join(folder, 'old'));
  // A copy, because `programsFor` rewrites the declarations.
  cpSync(current, join(folder, 'now'), { recursive: true });
  const now = join(folder, 'now/src/client.d.ts');
  const generated = programsFor(old, now);
  const lines = generated.map(([, text], index) => `export const program${index} = ${text};`);
  const imports = `import type * as old from '${old}'; import type * as now from '${now}';`;
  writeFileSync(join(folder, 'made.ts'), [...lines, imports].join('\n'));

  const written = readdirSync(join(ROOT, PROGRAMS)).map((name) => join(PROGRAMS, name));
  const files = ['made.ts', ...written.flatMap((path) => [join('old', path), join('now', path)])];
  const broken: Broken[] = [];
  for (const exactOptionalPropertyTypes of [false, true]) {
    const options = { noEmit: true, exactOptionalPropertyTypes };
    const failures = compile(folder, files, options);
    // A program that fails with the old types too was written for a later release.
    const isOfLater = (path: string) => failures.some(({ file }) => file === join('old', path));
    for (const { file, line, message, cause } of failures) {
      const [, path = ''] = /^now\/(.*)$/.exec(file) ?? [];
      const what = file === 'made.ts' ? `${generated[line - 1]?.[0]}` : path;
      if (what !== '' && !isOfLater(path)) broken.push({ what, how: cause, detail: message });
    }
  }
  return broken;
}

it('the current types compile programs written for', { skip: missingHistory }, async (t) => {
  const current = newDirectory(t);
  declare(join(ROOT, 'src/client.ts'), current);
  for (const release of RELEASES) {
    await t.test(release, (t) => {
      assertCompatible(release, 'types', brokenSince(releasedFolder(t, release, 'src'), current));
    });
  }
});
