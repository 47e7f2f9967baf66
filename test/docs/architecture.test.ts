/**
 * Checks docs/internals/architecture.md against the sources: the listed folders, and the rules for imports.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { describe, it } from 'node:test';
import { ROOT, rowsUnder } from './pages.ts';

const SOURCES = join(ROOT, 'src');
const PAGE = 'docs/internals/architecture.md';
/** Matches a relative import. Captures whether it is type-only, and its static or dynamic path. */
const IMPORT =
  /^(?:import|export)( type)?\b(?:[^'";]*?\bfrom)? *'(\.[^']+)'|\bimport\( *'(\.[^']+)'/gm;

const LIBRARIES = /^(?:lib\/)?(?:client|events|postgres)(?:\/|\.ts$)/;
/** These programs use the client as an application does, so they may import both sides. */
const TOOLS = /^(?:lib\/)?(?:streams|ui|backup|launcher|testing|cli)(?:\/|\.ts$)/;

/**
 * The shared protocol: all that the libraries may import from `src/lib/` outside their own folders,
 * directly or not. Add a file only if both sides must agree on its contents, and it has no server state.
 */
const SHARED = [
  // What requests and responses may contain.
  'consumers/difference-text.ts',
  'consumers/filter-preview.ts',
  'consumers/limits.ts',
  'consumers/settings.ts',
  'protocol/reads/read-concern.ts',
  'protocol/appends/write-concern-value.ts',
  'protocol/cluster/features.ts',
  'protocol/appends/key-encoding.ts',
  'protocol/appends/key-rules.ts',
  'protocol/cluster/log-id.ts',
  'protocol/cluster/secondary-health.ts',
  'protocol/tags/tags.ts',
  'protocol/tags/validation.ts',
  'protocol/problems.ts',
  // Their encodings.
  'protocol/encoding/parse-time.ts',
  'protocol/encoding/quoted-string.ts',
  'protocol/appends/append-result.ts',
  'protocol/appends/bulk-request.ts',
  'protocol/reads/event-id-format.ts',
  'protocol/limits.ts',
  'protocol/encoding/lines.ts',
  'protocol/consumers/older-versions.ts',
  'protocol/consumers/pull-stream.ts',
  'protocol/appends/result-of.ts',
  // Helpers for sending requests, which nodes do too.
  'protocol/outbound/backoff.ts',
  'protocol/outbound/bearer-token.ts',
  'protocol/outbound/blocked-ports.ts',
  'protocol/outbound/chunks.ts',
  'protocol/outbound/one-shot-body.ts',
  'protocol/outbound/tls-errors.ts',
  // Used by `protocol/encoding/lines.ts` and `protocol/tags/tags.ts`.
  'protocol/encoding/half-sip-hash.ts',
  'protocol/encoding/byte-buffer.ts',
];

/** A member is a client of its master when it forwards an append. */
const CLIENT_FILES_OF_SERVER = [
  'client/append/bulk-sender.ts',
  'client/append/idempotency-key.ts',
  'client/cancel-scope.ts',
];

/** The modules that one module imports: for values (and possibly types), or only for types. */
interface Imports {
  readonly values: Set<string>;
  readonly types: Set<string>;
}

/**
 * The module of a file under `src/`: its folder in `lib/`, or the file itself if it is an entry
 * point.
 */
function moduleOf(file: string): string {
  const [first = '', moduleName = ''] = file.split('/');
  return first === 'lib' ? moduleName : first;
}

/** The imports of each source file. `isType` marks a type-only import. */
function importsInSources(): Map<string, { readonly file: string; readonly isType: boolean }[]> {
  const files = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' });
  const scripts = files.filter((name) => /\.[jt]s$/.test(name));
  return new Map(
    scripts.map((file) => {
      const imports = readFileSync(join(SOURCES, file), 'utf8').matchAll(IMPORT);
      const all = [...imports].map(([, type, path, dynamicPath]) => ({
        file: normalize(join(dirname(file), path ?? dynamicPath ?? '')),
        // A declaration file contains only types.
        isType: type !== undefined || file.endsWith('.d.ts'),
      }));
      return [file, all];
    }),
  );
}

function importsByModule(): Map<string, Imports> {
  const modules = new Map<string, Imports>();
  for (const [importer, imported] of FILES) {
    const moduleName = moduleOf(importer);
    const imports = modules.get(moduleName) ?? { values: new Set(), types: new Set() };
    modules.set(moduleName, imports);
    for (const { file, isType } of imported) {
      const other = moduleOf(file);
      if (other !== moduleName) imports[isType ? 'types' : 'values'].add(other);
    }
  }
  for (const { values, types } of modules.values()) for (const value of values) types.delete(value);
  return modules;
}

/** The code spans in a table cell. */
const namesIn = (cell = '') => [...cell.matchAll(/`([^`]+)`/g)].map(([, name = '']) => name);

/** The transitive closure of `next`, starting at `from`. */
function reachableFrom(from: string, next: (at: string) => Iterable<string>): Set<string> {
  const found = new Set<string>(next(from));
  for (const at of found) for (const other of next(at)) found.add(other);
  return found;
}

const FILES = importsInSources();
const listImportsOf = (file: string) => (FILES.get(file) ?? []).map((imported) => imported.file);
const inLib = (files: readonly string[]) => files.map((file) => `lib/${file}`).sort();

describe(PAGE, () => {
  const modules = importsByModule();

  it('lists every folder, and each folder imports only from those listed above it', () => {
    const listed = rowsUnder(PAGE, 'The folders').flatMap(([names]) =>
      namesIn(names).map((name) => name.replace('/', '')),
    );
    assert.deepEqual(listed.toSorted(), [...modules.keys()].sort());
    for (const [moduleName, { values, types }] of modules) {
      const above = listed.slice(0, listed.indexOf(moduleName));
      for (const other of [...values, ...types])
        assert(above.includes(other), `${moduleName}: ${other}`);
    }
    assert.deepEqual(modules.get('ui')?.values, new Set());
  });

  it('the core imports no other folder, and the consumers only the core', () => {
    const listImports = (name: string) =>
      Object.values(modules.get(name) ?? {}).flatMap((set) => [...(set as Set<string>)]);
    assert.deepEqual([listImports('core'), listImports('consumers')], [[], ['core']]);
  });

  it('the libraries import nothing of the server but the shared protocol, including types', () => {
    const libraries = [...FILES.keys()].filter((file) => LIBRARIES.test(file));
    const imported = new Set(libraries.flatMap((file) => [...reachableFrom(file, listImportsOf)]));
    assert.deepEqual([...imported].filter((file) => !LIBRARIES.test(file)).sort(), inLib(SHARED));
  });

  it('the server imports from the libraries only to forward appends', () => {
    const server = [...FILES.keys()].filter((file) => !LIBRARIES.test(file) && !TOOLS.test(file));
    const imported = new Set(server.flatMap(listImportsOf).filter((file) => LIBRARIES.test(file)));
    assert.deepEqual([...imported].sort(), inLib(CLIENT_FILES_OF_SERVER));
  });

  it('the deterministic rules import no Node module and no package', () => {
    const lib = join(SOURCES, 'lib');
    for (const file of readdirSync(lib, { recursive: true, encoding: 'utf8' })) {
      if (!/^(core|consumers|replication.backup-rules).*\.ts$/.test(file)) continue;
      const text = readFileSync(join(lib, file), 'utf8');
      // The specifier of a Node module or a package does not start with a dot.
      assert.doesNotMatch(text, /^(?:(?:import|export|\}).* from|import) '[^.]/m, file);
    }
  });

  it('the sources have no import cycle, including type-only imports', () => {
    for (const file of FILES.keys())
      assert(!reachableFrom(file, listImportsOf).has(file), `${file} is part of an import cycle`);
  });

  it('every source file starts with a doc comment', () => {
    const files = readdirSync(join(SOURCES, 'lib'), { recursive: true, encoding: 'utf8' });
    for (const file of files.filter((name) => name.endsWith('.ts'))) {
      const text = readFileSync(join(SOURCES, 'lib', file), 'utf8');
      assert.match(text, /^\/\*\*\s+\S/, file);
    }
  });
});
