/**
 * Expands paths that no shell has processed: `docker --env-file`, systemd and others pass `~/data`
 * and `"data dir"` verbatim. An earlier release used such paths literally, so data already stored
 * under the literal path stays in use.
 */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { holdsLog } from '../storage/directory.ts';
import type { Reader } from './reader.ts';

/** Patterns that are almost certainly mistakes, each with its error message. */
const MISTAKES: readonly (readonly [form: RegExp, rule: string])[] = [
  [/^~[^/]/, 'must not start with ~user: write the full path'],
  [/^["']/, 'must not start with an unclosed quote'],
  [/\$[({]/, 'must not contain unset variables or shell syntax other than $NAME'],
  [/\s#/, 'must not have a trailing comment'],
  [/^[a-z]:[\\/]/i, 'must not be a Windows path'],
  [/\p{Cc}/u, 'must not contain control characters'],
];

/** The absolute path of the file named by a variable; null if the variable is not set. */
export function readFilePath(reader: Reader, name: string): string | null {
  return readPath(reader, name, existsSync)?.path ?? null;
}

/**
 * Resolves `DATA_DIR` to an absolute path; null for an in-memory log. If an earlier release created
 * the log under the literal path, `dataDir` is that path and `dataDirMeant` is the expanded one.
 * Otherwise `dataDirMeant` is null.
 */
export function readDataDirectory(reader: Reader) {
  const { path = null, meant = null } = readPath(reader, 'DATA_DIR', holdsLog) ?? {};
  const dataDirMeant = meant === path ? null : meant;
  if (dataDirMeant !== null && holdsLog(dataDirMeant)) {
    const rule = `must be an absolute path, because it matches two logs: one in ${path} and another in ${meant}`;
    reader.problem('DATA_DIR', rule, reader.written('DATA_DIR') ?? '');
  }
  return { dataDir: path, dataDirMeant };
}

/**
 * Returns the `path` to use and the expanded path `meant`, which is null if expansion fails. They
 * differ if the literal path is in use.
 */
function readPath(reader: Reader, name: string, isInUse: (path: string) => boolean) {
  const written = reader.written(name);
  if (written === null) return null;
  const literal = resolve(written);
  const text = withVariables(reader, written.replace(/^(["'])(.*?)\1/, '$2').trim());
  const [, rule = null] = MISTAKES.find(([form]) => form.test(text)) ?? [];
  const meant = rule === null ? resolve(text.replace(/^~/, () => homeOf(reader))) : null;
  if (meant !== literal && isInUse(literal)) return { path: literal, meant };
  if (rule !== null) reader.problem(name, rule, written);
  return { path: meant ?? literal, meant };
}

/** Expands `$NAME` and `${NAME}`. An unset variable is left in place and fails validation. */
function withVariables(reader: Reader, text: string): string {
  return text.replace(/\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)\})/g, (_, plain, braced) => {
    const name: string = plain ?? braced;
    const value = name === 'HOME' ? homeOf(reader) : reader.written(name);
    return value ?? `\${${name}}`;
  });
}

function homeOf(reader: Reader): string {
  return reader.written('HOME') ?? homedir();
}
