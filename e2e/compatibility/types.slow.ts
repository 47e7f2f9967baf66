/** Programs written against the types of the baseline compile with the current types. */
import assert from 'node:assert/strict';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { ROOT } from '../../harness/manual/pages.ts';
import { compile } from '../../harness/releases/compiler.ts';
import { BASELINE, extract, missingHistory } from '../../harness/releases/history.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { ENTRY_POINTS, programsFor } from './declarations.ts';
import { assertCompatible } from './guard.ts';

/** Emits the declarations of both versions. Returns the path of a module for each, which exports all entry points. */
function declareVersions(folder: string): [old: string, now: string] {
  extract(BASELINE, ['src'], join(folder, 'old'));
  cpSync(join(ROOT, 'src'), join(folder, 'now/src'), { recursive: true });
  const exports = ENTRY_POINTS.map((entry) => `export * from './src/${entry}.ts';`).join('\n');
  const modules = ['old/all.ts', 'now/all.ts'];
  for (const path of modules) writeFileSync(join(folder, path), exports);
  const emit = { declaration: true, emitDeclarationOnly: true, noCheck: true };
  assert.deepEqual(compile(folder, modules, { ...emit, rootDir: '.', outDir: 'types' }), []);
  return [join(folder, 'types/old/all.d.ts'), join(folder, 'types/now/all.d.ts')];
}

it('programs for the baseline compile with the current types', { skip: missingHistory }, (t) => {
  const folder = newDirectory(t);
  const [old, now] = declareVersions(folder);
  const programs = programsFor(old, now);
  // One program per line, so that the line of a failure identifies it.
  const lines = programs.map(([, text], index) => `export const program${index} = ${text};`);
  const imports = `import type * as old from '${old}'; import type * as now from '${now}';`;
  writeFileSync(join(folder, 'programs.ts'), [...lines, imports].join('\n'));
  const failures = [false, true].flatMap((exactOptionalPropertyTypes) =>
    compile(folder, ['programs.ts'], { noEmit: true, exactOptionalPropertyTypes }),
  );
  const broken = failures.map(({ line, message, cause }) => {
    const what = programs[line - 1]?.[0] ?? 'the imports';
    return { what, how: cause.replaceAll(folder, ''), detail: message };
  });
  assertCompatible('types', broken);
});
