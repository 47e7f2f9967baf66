/** Programs written against the types of a release compile with the current types. */
import assert from 'node:assert/strict';
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { ROOT } from '../../harness/manual/pages.ts';
import { compile, type Failure } from '../../harness/releases/compiler.ts';
import { extract, missingHistory, RELEASES, type Release } from '../../harness/releases/history.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { programsFor } from './declarations.ts';
import { type Callable, ENTRY_POINTS, formatFake, formatWrapper, listCallables } from './fakes.ts';
import { assertCompatible, type Broken } from './guard.ts';

/** Hand-written programs that resemble those of users. */
const PROGRAMS = 'e2e/compatibility/types';

/**
 * Emits the declarations of each version to `types/<version>/src` in the folder, and copies
 * the sample programs beside them. One compiler run serves all versions, because its start is slow.
 */
function declareAll(folder: string): void {
  cpSync(join(ROOT, 'src'), join(folder, 'current/src'), { recursive: true });
  for (const release of RELEASES) extract(release, ['src'], join(folder, release));
  const versions = ['current', ...RELEASES];
  const entries = versions
    .flatMap((version) => ENTRY_POINTS.map((entry) => `${version}/src/${entry}.ts`))
    .filter((path) => existsSync(join(folder, path)));
  const emit = { declaration: true, emitDeclarationOnly: true, noCheck: true };
  assert.deepEqual(compile(folder, entries, { ...emit, rootDir: '.', outDir: 'types' }), []);
  for (const release of RELEASES) removePrivateMarkers(join(folder, 'types', release));
  for (const version of versions)
    cpSync(join(ROOT, PROGRAMS), join(folder, 'types', version, PROGRAMS), { recursive: true });
}

/**
 * Makes the classes of a release structural. Otherwise a wrapper could not pass a current `EventLog`
 * to the release's `follow`, even if that class is unchanged.
 */
function removePrivateMarkers(folder: string): void {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  for (const name of names.filter((one) => one.endsWith('.d.ts'))) {
    const path = join(folder, name);
    writeFileSync(path, readFileSync(path, 'utf8').replaceAll('#private;', ''));
  }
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

/** Writes a wrapper of each callable, for the release's types and for the current ones. Returns their paths. */
function writeWrappers(folder: string, release: string, callables: readonly Callable[]): string[] {
  return [release, 'current'].map((version) => {
    const path = `${release}/wrappers-${version}.ts`;
    const lines = callables.map((callable) => formatWrapper(callable, release, version));
    writeFileSync(join(folder, path), lines.join('\n'));
    return path;
  });
}

function findBrokenWrappers(
  release: string,
  callables: readonly Callable[],
  failures: Failure[],
): Broken[] {
  const failuresWith = (version: string) =>
    failures.filter(({ file }) => file === `${release}/wrappers-${version}.ts`);
  // Some overloads have never accepted the union of their parameters.
  const neverCompiled = new Set(failuresWith(release).map(({ line }) => line));
  return failuresWith('current')
    .filter(({ line }) => !neverCompiled.has(line))
    .map(({ line, cause }) => ({ what: `${callables[line - 1]?.name}, wrapped`, how: cause }));
}

/** Finds code that compiles with the types of the release, but not with the current types. */
function findBroken(release: string, generated: readonly string[], failures: Failure[]): Broken[] {
  // A program that fails with the old types too was written for a later release.
  const isOfLater = (path: string) =>
    failures.some(({ file }) => file === join('types', release, path));
  return failures.flatMap(({ file, line, message, cause }) => {
    const [, path = ''] = file.split('types/current/');
    const what = file === `${release}/made.ts` ? `${generated[line - 1]}` : path;
    return what === '' || isOfLater(path) ? [] : [{ what, how: cause, detail: message }];
  });
}

it('the current types compile programs written for', { skip: missingHistory }, async (t) => {
  const folder = newDirectory(t);
  declareAll(folder);
  const programs = RELEASES.map((release) => [release, writePrograms(folder, release)] as const);
  const written = readdirSync(join(ROOT, PROGRAMS)).map((name) => join(PROGRAMS, name));
  // Not those beside the rewritten declarations, whose methods cannot be overridden.
  const files = ['current', ...RELEASES].flatMap((version) =>
    written.map((path) => join('types', version, path)),
  );
  files.push(...RELEASES.map((release) => `${release}/made.ts`));
  const [all = [], ...released] = listCallables(join(folder, 'types'), ['current', ...RELEASES]);
  const callablesOf = (release: Release) => released[RELEASES.indexOf(release)] as Callable[];
  // The overloads of `event()` have different type parameters. It does no I/O, so it needs no fake.
  const current = all.filter(({ name }) => name !== 'event');
  writeFileSync(join(folder, 'fakes.ts'), current.map(formatFake).join('\n'));
  files.push(
    'fakes.ts',
    ...RELEASES.flatMap((one) => writeWrappers(folder, one, callablesOf(one))),
  );
  const runs = [false, true].map((exactOptionalPropertyTypes) =>
    compile(folder, files, { noEmit: true, exactOptionalPropertyTypes }),
  );
  for (const [release, generated] of programs) {
    await t.test(release, () => {
      const broken = runs.flatMap((failures) => [
        ...findBroken(release, generated, failures),
        ...findBrokenWrappers(release, callablesOf(release), failures),
      ]);
      assertCompatible(release, 'types', broken);
    });
  }
  await t.test('this version, with a fake of each method whose parameters are inferred', () => {
    for (const name of ['ReplicatedLogClient.read', 'EventLog.tail', 'TestNode.kill', 'startLog'])
      assert(
        current.some((callable) => callable.name === name),
        `${name} has no fake`,
      );
    const failures = runs.flat().filter(({ file }) => file === 'fakes.ts');
    assert.deepEqual(
      failures.map(({ line, cause }) => `${current[line - 1]?.name}: ${cause}`),
      [],
    );
  });
  await t.test('some release, so that no sample program goes unchecked', () => {
    const failing = new Set(runs.flat().map(({ file }) => file));
    const isUnchecked = (path: string) =>
      RELEASES.every((release) => failing.has(join('types', release, path)));
    assert.deepEqual(written.filter(isUnchecked), []);
  });
});
