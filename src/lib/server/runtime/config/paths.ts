/**
 * Expands paths that no shell has processed: `docker --env-file`, systemd and others pass `~/data`
 * and `"data dir"` verbatim. An earlier release used such paths literally, so data already stored
 * under the literal path stays in use.
 */

import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { HAS_DRIVE_LETTERS } from '../../../platform/os.ts';
import { containsLog } from '../../storage/directory.ts';
import type { EnvParser } from './env-parser.ts';

/** Patterns that are almost certainly mistakes, each with its error message. */
const INVALID_FORMS: readonly (readonly [form: RegExp, rule: string])[] = [
  [HAS_DRIVE_LETTERS ? /^~[^/\\]/ : /^~[^/]/, 'must not start with ~user: write the full path'],
  [/^["']/, 'must not start with an unclosed quote'],
  [/\$[({]/, 'must not contain unset variables or shell syntax other than $NAME'],
  [/\s#/, 'must not have a trailing comment'],
  ...(HAS_DRIVE_LETTERS ? [] : [[/^[a-z]:[\\/]/i, 'must not be a Windows path'] as const]),
  [/\p{Cc}/u, 'must not contain control characters'],
];

/** The absolute path of the file named by a variable; null if the variable is not set. */
export function readFilePath(parser: EnvParser, name: string): string | null {
  return readPath(parser, name, existsSync)?.path ?? null;
}

/**
 * Resolves `DATA_DIR` to an absolute path; null for an in-memory log. If an earlier release created
 * the log under the literal path, `dataDir` is that path and `dataDirMeant` is the expanded one.
 * Otherwise `dataDirMeant` is null.
 */
export function readDataDirectory(parser: EnvParser) {
  const { path = null, meant = null } = readPath(parser, 'DATA_DIR', containsLog) ?? {};
  const dataDirMeant = meant === path ? null : meant;
  if (dataDirMeant !== null && containsLog(dataDirMeant)) {
    const rule = `must be an absolute path, because it matches two logs: one in ${path} and another in ${meant}`;
    parser.addProblem('DATA_DIR', rule, parser.raw('DATA_DIR') ?? '');
  }
  return { dataDir: path, dataDirMeant };
}

/**
 * Returns the `path` to use and the expanded path `meant`, which is null if expansion fails. They
 * differ if the literal path is in use.
 */
function readPath(parser: EnvParser, name: string, isInUse: (path: string) => boolean) {
  const raw = parser.raw(name);
  if (raw === null) return null;
  const literal = resolve(raw);
  const text = expandVariables(parser, raw.replace(/^(["'])(.*?)\1/, '$2').trim());
  const [, rule = null] = INVALID_FORMS.find(([form]) => form.test(text)) ?? [];
  const meant = rule === null ? resolve(text.replace(/^~/, () => homeDirectory(parser))) : null;
  if (meant !== literal && isInUse(literal)) return { path: literal, meant };
  if (rule !== null) parser.addProblem(name, rule, raw);
  return { path: meant ?? literal, meant };
}

/** Expands `$NAME` and `${NAME}`. An unset variable is left in place and fails validation. */
function expandVariables(parser: EnvParser, text: string): string {
  return text.replace(/\$(?:([A-Za-z_]\w*)|\{([A-Za-z_]\w*)\})/g, (_, plain, braced) => {
    const name: string = plain ?? braced;
    const value = name === 'HOME' ? homeDirectory(parser) : parser.raw(name);
    return value ?? `\${${name}}`;
  });
}

function homeDirectory(parser: EnvParser): string {
  return parser.raw('HOME') ?? homedir();
}
