/**
 * Paths in variables that no shell has read: `docker --env-file`, systemd and others pass on `~/data` and `"data dir"` as
 * they are written. An earlier release took them literally, and what it has stored under such a name stays in use.
 */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { holdsLog } from '../storage/directory.ts';
import type { Reader } from './reader.ts';

/** What nobody means as the name of a file, and what to do about it. */
const MISTAKES: readonly (readonly [form: RegExp, rule: string])[] = [
  [/^~[^/]/, 'must not begin with the home of another user: write it in full'],
  [/^["']/, 'must not begin with a quote that does not end'],
  [/\$[({]/, 'must not have more for a shell to do than to put in variables'],
  [/\s#/, 'must not have a comment behind it'],
  [/^[a-z]:[\\/]/i, 'must not be a path of Windows'],
  [/\p{Cc}/u, 'must not have control characters'],
];

/** The absolute path of a file that a variable names; null if it is not set. */
export function readFilePath(reader: Reader, name: string): string | null {
  return readPath(reader, name, existsSync)?.path ?? null;
}

/**
 * The directory of the log, by its absolute path; null for a log in memory. `dataDirMeant` is what `DATA_DIR` means, if an
 * earlier release has taken it literally and `dataDir` is therefore another directory.
 */
export function readDataDirectory(reader: Reader) {
  const { path = null, meant = null } = readPath(reader, 'DATA_DIR', holdsLog) ?? {};
  const dataDirMeant = meant === path ? null : meant;
  if (dataDirMeant !== null && holdsLog(dataDirMeant)) {
    const rule = `must say which log is meant, by its absolute path: there is one in ${path} and another in ${meant}`;
    reader.problem('DATA_DIR', rule, reader.written('DATA_DIR') ?? '');
  }
  return { dataDir: path, dataDirMeant };
}

/** `meant` differs from `path` if the literal path is in use; it is null if the text can mean nothing else. */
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

/** The text with `$NAME` and `${NAME}` replaced; one that is not set stays, as a mistake. */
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
