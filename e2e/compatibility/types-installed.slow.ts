/**
 * A program compiles against the installed package with `declaration: true`. The compiler must then name each inferred
 * type of an export, and the package's `exports` let it import only the entry points.
 */
import assert from 'node:assert/strict';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { compile } from '../../harness/releases/compiler.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { ENTRY_POINTS, ts } from './declarations.ts';

const PROGRAM = 'e2e/compatibility/typed-service.ts';
const EMIT = { declaration: true, emitDeclarationOnly: true };

/** Puts the package's declarations into `node_modules`. */
function install(folder: string): void {
  const entries = ENTRY_POINTS.map((entry) => join(ROOT, `src/${entry}.ts`));
  const options = { ...EMIT, noCheck: true, rootDir: ROOT, outDir: 'current' };
  assert.deepEqual(compile(folder, entries, options), []);
  const installed = join(folder, 'node_modules/replicated-log');
  cpSync(join(folder, 'current/src'), join(installed, 'dist/types'), { recursive: true });
  cpSync(join(ROOT, 'package.json'), join(installed, 'package.json'));
}

function importFromPackage(text: string): string {
  return text.replace(/'[./]+src\/(\w+)\.ts'/g, (_, entry) =>
    entry === 'client' ? "'replicated-log'" : `'replicated-log/${entry}'`,
  );
}

it('a program that exports inferred types compiles with declarations', async (t) => {
  const folder = newDirectory(t);
  install(folder);
  writeFileSync(join(folder, 'service.ts'), importFromPackage(textOf(PROGRAM)));

  await t.test('in the current TypeScript', () => {
    assert.deepEqual(compile(folder, ['service.ts'], { ...EMIT, outDir: 'out' }), []);
  });
  await t.test('in TypeScript 5', () => {
    const { config } = ts.readConfigFile(join(folder, 'tsconfig.json'), ts.sys.readFile);
    const { fileNames, options } = ts.parseJsonConfigFileContent(config, ts.sys, folder);
    const failures = ts.createProgram(fileNames, options).getDeclarationDiagnostics();
    assert.equal(ts.formatDiagnostics(failures, ts.createCompilerHost(options)), '');
  });
});
