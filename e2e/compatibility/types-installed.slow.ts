/**
 * Programs compile against the installed package with `declaration: true`. The compiler must then name each inferred
 * type of an export, and the package's `exports` let it import only the entry points.
 */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { ROOT, textOf } from '../../harness/manual/pages.ts';
import { compile } from '../../harness/releases/compiler.ts';
import { newDirectory } from '../../harness/support/directory.ts';
import { ts } from './declarations.ts';
import { type Callable, ENTRY_POINTS, listCallables } from './fakes.ts';

const PROGRAMS = 'e2e/compatibility/types';
const EMIT = { declaration: true, emitDeclarationOnly: true };
/** With `any` as the definitions, the compiler would not need the types of events. */
const DEFINITIONS = `{ paid: import('replicated-log/events').EventDefinition<{ order: string }> }`;

/** Puts the package's declarations into `node_modules`, and returns its functions and methods. */
function install(folder: string): Callable[] {
  const entries = ENTRY_POINTS.map((entry) => join(ROOT, `src/${entry}.ts`));
  const options = { ...EMIT, noCheck: true, rootDir: ROOT, outDir: 'current' };
  assert.deepEqual(compile(folder, entries, options), []);
  const installed = join(folder, 'node_modules/replicated-log');
  cpSync(join(folder, 'current/src'), join(installed, 'dist/types'), { recursive: true });
  cpSync(join(ROOT, 'package.json'), join(installed, 'package.json'));
  return listCallables(folder, ['current']).flat();
}

function importFromPackage(text: string): string {
  return text.replace(/'[^'\n]*src[/\\](\w+)(?:\.d)?\.ts'/g, (_, entry) =>
    entry === 'client' ? "'replicated-log'" : `'replicated-log/${entry}'`,
  );
}

/** Exports the callable bound and wrapped, and bound for definitions that are a type parameter. */
function formatExports({ formatType }: Callable): string {
  const type = formatType('current');
  const withDefinitions = (name: string) =>
    type.replace(/(?<=\.(?:EventLog|Job))<.*?>/, `<${name}>`);
  return `declare const method: ${withDefinitions(DEFINITIONS)};
export const bound = method.bind(null);
export const wrapped = (...all: Parameters<typeof method>) => ({ all, result: null! as ReturnType<typeof method> });
export const bind = <D extends import('replicated-log/events').EventDefinitions>(one: ${withDefinitions('D')}) => one.bind(null);`;
}

it('the sample programs and every exported bound method compile with declarations', async (t) => {
  const folder = newDirectory(t);
  const programs = new Map(install(folder).map((one) => [`${one.name}.ts`, formatExports(one)]));
  for (const name of ['ReplicatedLogClient.read', 'EventLog.work', 'Outbox.add', 'TestLog.stop'])
    assert(programs.has(`${name}.ts`), `${name} has no program`);
  for (const name of readdirSync(join(ROOT, PROGRAMS)))
    programs.set(name, textOf(`${PROGRAMS}/${name}`));
  for (const [name, text] of programs) writeFileSync(join(folder, name), importFromPackage(text));

  await t.test('with consume of EventLog marked as deprecated', () => {
    const path = join(folder, 'node_modules/replicated-log/dist/types/events.d.ts');
    assert.match(readFileSync(path, 'utf8'), /@deprecated .*work.*\s+\*\/\s+consume</);
  });
  await t.test('in the current TypeScript', () => {
    const failures = compile(folder, [...programs.keys()], { ...EMIT, outDir: 'out' });
    assert.deepEqual(
      failures.map(({ file, line, message }) => `${file}:${line} ${message}`),
      [],
    );
  });
  await t.test('in TypeScript 5', () => {
    const { config } = ts.readConfigFile(join(folder, 'tsconfig.json'), ts.sys.readFile);
    const { fileNames, options } = ts.parseJsonConfigFileContent(config, ts.sys, folder);
    const failures = ts.createProgram(fileNames, options).getDeclarationDiagnostics();
    assert.equal(ts.formatDiagnostics(failures, ts.createCompilerHost(options)), '');
  });
});
