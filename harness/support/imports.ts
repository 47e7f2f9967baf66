/** The imports between the project's files. All paths are relative to its root, with forward slashes. */
import { readdirSync, readFileSync } from 'node:fs';
import { posix, sep } from 'node:path';

const ROOT = new URL('../../', import.meta.url);
/** Matches a relative import. Captures whether it is type-only, and its static or dynamic path. */
const IMPORT =
  /^(?:import|export)( type)?\b(?:[^'";]*?\bfrom)? *'(\.[^']+)'|\bimport\( *'(\.[^']+)'/gm;
/** The deterministic rules. */
const CORE = /^src\/lib\/server\/(?:core\/|consumers\/|replication\/backup-rules\.ts$)/;

export interface Import {
  readonly file: string;
  readonly isTypeOnly: boolean;
}

/** The imports of each script in a folder, at any depth. */
export function readImports(folder: string): Map<string, Import[]> {
  const names = readdirSync(new URL(folder, ROOT), { recursive: true, encoding: 'utf8' });
  const scripts = names
    .filter((name) => /\.[cm]?[jt]s$/.test(name) && !name.includes('node_modules'))
    .map((name) => posix.join(folder, name.replaceAll(sep, '/')));
  return new Map(scripts.map((file) => [file, parseImports(file)]));
}

function parseImports(file: string): Import[] {
  const matches = readFileSync(new URL(file, ROOT), 'utf8').matchAll(IMPORT);
  return [...matches].map(([, type, path, dynamicPath]) => ({
    file: posix.join(posix.dirname(file), path ?? dynamicPath ?? ''),
    isTypeOnly: type !== undefined || file.endsWith('.d.ts'),
  }));
}

/** The files that `files` import, directly or not. */
export function findImported(imports: Map<string, Import[]>, files: string[]): Set<string> {
  const listImported = (file: string) => (imports.get(file) ?? []).map((other) => other.file);
  const found = new Set(files.flatMap(listImported));
  for (const file of found) for (const other of listImported(file)) found.add(other);
  return found;
}

/** The deterministic rules, and the files of the protocol that they use. */
export function listCoreSources(): string[] {
  const imports = readImports('src');
  const rules = [...imports.keys()].filter((file) => CORE.test(file));
  return [...new Set([...rules, ...findImported(imports, rules)])];
}
