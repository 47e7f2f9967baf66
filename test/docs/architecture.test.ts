/**
 * Checks docs/internals/architecture.md against the sources: the listed folders, and the rules for imports.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { rowsUnder, textOf } from '../../harness/manual/pages.ts';
import { findImported, listCoreSources, readImports } from '../../harness/support/imports.ts';

const PAGE = 'docs/internals/architecture.md';
const PROTOCOL = /^src\/lib\/protocol\//;
const LIBRARIES = /^src\/(?:lib\/sdk\/|(?:client|events|postgres)\.ts$)/;
const SERVER = /^src\/(?:lib\/server\/|(?:master|secondary)\.ts$)/;

/** A member is a client of its master when it forwards an append. */
const CLIENT_FILES_OF_SERVER = [
  'src/lib/sdk/client/append/bulk-sender.ts',
  'src/lib/sdk/client/append/idempotency-key.ts',
  'src/lib/sdk/client/cancel-scope.ts',
];

const IMPORTS = readImports('src');
const FILES = [...IMPORTS.keys()];

const listFiles = (part: RegExp) => FILES.filter((file) => part.test(file));

/** The row of a file in the page's table: its folder in `src/lib/`, or its name if it is an entry point. */
function findModule(file: string): string {
  const [, folder] = /^src\/lib\/((?:server\/|sdk\/)?[^/]+\/)/.exec(file) ?? [];
  return folder ?? file.replace('src/', '');
}

/** The other modules that a module imports, sorted. */
function listImportedModules(name: string, { withTypes = true } = {}): string[] {
  const imports = FILES.filter((file) => findModule(file) === name)
    .flatMap((file) => IMPORTS.get(file) ?? [])
    .filter(({ isTypeOnly }) => withTypes || !isTypeOnly);
  const modules = new Set(imports.map(({ file }) => findModule(file)));
  return [...modules].filter((other) => other !== name).sort();
}

/** The code spans in a table cell. */
const namesIn = (cell = '') => [...cell.matchAll(/`([^`]+)`/g)].map(([, name = '']) => name);

describe(PAGE, () => {
  it('lists every folder, and each folder imports only from those listed above it', () => {
    const listed = rowsUnder(PAGE, 'The folders').flatMap(([names]) => namesIn(names));
    assert.deepEqual(listed.toSorted(), [...new Set(FILES.map(findModule))].sort());
    for (const [row, name] of listed.entries()) {
      for (const other of listImportedModules(name))
        assert(listed.slice(0, row).includes(other), `${name}: ${other}`);
    }
    assert.deepEqual(listImportedModules('ui/', { withTypes: false }), ['protocol/']);
  });

  it('the protocol imports no other folder', () => {
    assert.deepEqual(listImportedModules('protocol/'), []);
  });

  it('the core imports only the protocol, and the consumers also the core', () => {
    assert.deepEqual(listImportedModules('server/core/'), ['protocol/']);
    assert.deepEqual(listImportedModules('server/consumers/'), ['protocol/', 'server/core/']);
  });

  it('the libraries import nothing of the server but the shared protocol, including types', () => {
    const imported = [...findImported(IMPORTS, listFiles(LIBRARIES))];
    const shared = imported.filter((file) => !LIBRARIES.test(file));
    assert.deepEqual(shared.sort(), listFiles(PROTOCOL).sort());
  });

  it('the libraries import no entry point, including types', () => {
    for (const file of listFiles(/^src\/lib\/sdk\//)) {
      for (const imported of IMPORTS.get(file) ?? [])
        assert.match(imported.file, /^src\/lib\//, `${file} imports ${imported.file}`);
    }
  });

  it('the server imports from the libraries only to forward appends', () => {
    const imports = listFiles(SERVER).flatMap((file) => IMPORTS.get(file) ?? []);
    const imported = new Set(
      imports.map(({ file }) => file).filter((file) => LIBRARIES.test(file)),
    );
    assert.deepEqual([...imported].sort(), CLIENT_FILES_OF_SERVER);
  });

  it('the deterministic rules import no Node module and no package', () => {
    for (const file of listCoreSources()) {
      // The specifier of a Node module or a package does not start with a dot.
      assert.doesNotMatch(textOf(file), /^(?:(?:import|export|\}).* from|import) '[^.]/m, file);
    }
  });

  it('the sources have no import cycle, including type-only imports', () => {
    for (const file of FILES)
      assert(!findImported(IMPORTS, [file]).has(file), `${file} is part of an import cycle`);
  });

  it('every source file starts with a doc comment', () => {
    for (const file of listFiles(/^src\/lib\/.*\.ts$/))
      assert.match(textOf(file), /^\/\*\*\s+\S/, file);
  });
});
