/** Programs written against the types of a release compile with the current types. */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { ROOT } from '../docs/pages.ts';
import { extract, missingHistory, RELEASES } from '../releases/history.ts';
import { newDirectory } from '../support/directory.ts';
import { compile, type Failure } from './compiler.ts';
import { programsFor } from './declarations.ts';
import { assertCompatible, type Broken } from './guard.ts';

/** Hand-written programs that resemble those of users. */
const PROGRAMS = 'test/compatibility/types';

/**
 * Emits the declarations of each version's client to `types/<version>/src` in the folder, and copies
 * the sample programs beside them. One compiler run serves all versions, because its start is slow.
 */
function declareAll(folder: string): void {
  cpSync(join(ROOT, 'src'), join(folder, 'current/src'), { recursive: true });
  for (const release of RELEASES) extract(release, ['src'], join(folder, release));
  const versions = ['current', ...RELEASES];
  const clients = versions.map((version) => `${version}/src/client.ts`);
  const emit = { declaration: true, emitDeclarationOnly: true, noCheck: true };
  assert.deepEqual(compile(folder, clients, { ...emit, rootDir: '.', outDir: 'types' }), []);
  for (const version of versions)
    cpSync(join(ROOT, PROGRAMS), join(folder, 'types', version, PROGRAMS), { recursive: true });
}

/** Writes `<release>/made.ts`, with one generated program per line. Returns their descriptions. */
function writePrograms(folder: string, release: string): string[] {
  // Copies, because `programsFor` rewrites the declarations.
  cpSync(join(folder, 'types', release), join(folder, release, 'old'), { recursive: true });
  cpSync(join(folder, 'types/current'), join(folder, release, 'now'), { recursive: true });
  const old = join(folder, release, 'old/src/client.d.ts');
  const now = join(folder, release, 'now/src/client.d.ts');
  const generated = programsFor(old, now);
  const lines = generated.map(([, text], index) => `export const program${index} = ${text};`);
  const imports = `import type * as old from '${old}'; import type * as now from '${now}';`;
  writeFileSync(join(folder, release, 'made.ts'), [...lines, imports].join('\n'));
  return generated.map(([description]) => description);
}

/** Finds code that compiles with the types of the release, but not with the current types. */
function findBroken(release: string, generated: readonly string[], failures: Failure[]): Broken[] {
  // A program that fails with the old types too was written for a later release.
  const isOfLater = (path: string) =>
    failures.some(({ file }) => file === join(release, 'old', path));
  return failures.flatMap(({ file, line, message, cause }) => {
    const [, path = ''] = file.split(`${release}/now/`);
    const what = file === `${release}/made.ts` ? `${generated[line - 1]}` : path;
    return what === '' || isOfLater(path) ? [] : [{ what, how: cause, detail: message }];
  });
}

it('the current types compile programs written for', { skip: missingHistory }, async (t) => {
  const folder = newDirectory(t);
  declareAll(folder);
  const programs = RELEASES.map((release) => [release, writePrograms(folder, release)] as const);
  const written = readdirSync(join(ROOT, PROGRAMS)).map((name) => join(PROGRAMS, name));
  const names = ['made.ts', ...written.flatMap((path) => [join('old', path), join('now', path)])];
  const files = RELEASES.flatMap((release) => names.map((name) => join(release, name)));
  const runs = [false, true].map((exactOptionalPropertyTypes) =>
    compile(folder, files, { noEmit: true, exactOptionalPropertyTypes }),
  );
  for (const [release, generated] of programs) {
    await t.test(release, () => {
      const broken = runs.flatMap((failures) => findBroken(release, generated, failures));
      assertCompatible(release, 'types', broken);
    });
  }
});
