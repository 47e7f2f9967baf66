/**
 * Parses a `.env` file the way Compose does, for clusters that run without Docker. A test compares
 * the two parsers.
 *   env-file.mjs NAME   prints the variable from the environment, or else from .env
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const NAME = String.raw`[ \t]*(?:export[ \t]+)?(?<name>[\w.-]+)[ \t]*`;
const VALUE = String.raw`'(?<literal>(?:\\'|[^'])*)'[^\n]*|"(?<quoted>(?:\\[^]|[^"\\])*)"[^\n]*|(?<plain>(?!['"])[^\n]*)`;
/** Matches an assignment, or any other line. A quoted value may span several lines. */
const LINE = new RegExp(`^(?:${NAME}[=:][ \\t]*(?:${VALUE})|(?<other>[^\\n]*))(?:\\n|$)`, 'gm');
/**
 * Interpolation: `$NAME`, `${NAME}`, `${NAME:-default}` and similar forms; `$$` is a literal `$`.
 */
const VARIABLE = String.raw`\$(?:(\$)|(\w+)|\{(\w+)(?:(:?)([-+?])([^}]*))?\})`;
// Unquoted values have no escapes. The first group never matches, and only aligns the group numbers
// with IN_QUOTED.
const IN_PLAIN = new RegExp(`(?!)()|${VARIABLE}`, 'g');
const IN_QUOTED = new RegExp(String.raw`\\([nrt"$\\])|${VARIABLE}`, 'g');
const ESCAPES = { n: '\n', r: '\r', t: '\t' };

/**
 * Returns the environment merged with the file's variables. The environment takes precedence.
 * @param {string} path @param {NodeJS.ProcessEnv} environment @returns {NodeJS.ProcessEnv}
 */
export function withEnvFile(path, environment) {
  const settings = {};
  const lookUp = (name) => environment[name] ?? settings[name];
  for (const { groups, index, input } of readEnvFile(path).matchAll(LINE)) {
    const { name, literal, quoted, plain, other } = groups;
    if (name === undefined) {
      // Skip blank lines, comments and bare names, which take their value from the environment.
      if (/^\s*(#.*|(export\s+)?[\w.-]+\s*)?$/.test(other)) continue;
      const line = input.slice(0, index).split('\n').length;
      throw new Error(`${path}, line ${line}: expected NAME=value`);
    }
    if (literal !== undefined) settings[name] = literal.replaceAll("\\'", "'");
    else if (quoted !== undefined) settings[name] = expand(quoted, IN_QUOTED, lookUp);
    else settings[name] = expand(plain.replace(/\s#.*/, '').trim(), IN_PLAIN, lookUp);
  }
  return { ...settings, ...environment };
}

/** @param {string} path */
function readEnvFile(path) {
  let bytes;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    if (error.code === 'ENOENT') return '';
    throw error;
  }
  // `echo ... >.env` in Windows PowerShell writes UTF-16, which Compose also rejects.
  if (bytes.includes(0)) throw new Error(`${path} is not UTF-8; save it as UTF-8`);
  return bytes
    .toString()
    .replace(/^\uFEFF/, '')
    .replaceAll('\r\n', '\n');
}

/** @param {string} text @param {RegExp} parts @param {(name: string) => string | undefined} lookUp */
function expand(text, parts, lookUp) {
  return text.replace(parts, (_, escaped, dollar, short, long, colon, operator, other) => {
    if (escaped !== undefined) return ESCAPES[escaped] ?? escaped;
    if (dollar !== undefined) return dollar;
    const value = lookUp(short ?? long);
    const isSet = colon ? Boolean(value) : value !== undefined;
    if (operator === '+') return isSet ? other : '';
    if (operator === '?' && !isSet) throw new Error(`${long} is not set: ${other}`);
    return isSet ? value : (other ?? '');
  });
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [name = ''] = process.argv.slice(2);
  try {
    process.stdout.write(withEnvFile('.env', process.env)[name] ?? '');
  } catch (error) {
    console.error(error.message);
    process.exitCode = 1;
  }
}
