/**
 * Reads `.env` for clusters that run without Docker. check-env-file.awk has rejected the lines that
 * Compose would read differently.
 *   env-file.mjs NAME   prints the variable from the environment, or else from .env
 */
import { existsSync, readFileSync } from 'node:fs';
// Not a named import: `make down` loads this module on any Node, also on one without `parseEnv`.
import util from 'node:util';

/**
 * Returns the environment merged with the file's variables. The environment takes precedence.
 * @param {string} path @param {NodeJS.ProcessEnv} environment @returns {NodeJS.ProcessEnv}
 */
export function withEnvFile(path, environment) {
  const text = existsSync(path) ? readFileSync(path, 'utf8') : '';
  // Some versions of `parseEnv` misread a byte order mark, blanks around a line, and `export NAME=`.
  const lines = text.split('\n').map((line) => `${line.trim().replace(/^export\s+/, '')}\n`);
  return { ...util.parseEnv(lines.join('')), ...environment };
}

if (import.meta.main) {
  const [name = ''] = process.argv.slice(2);
  process.stdout.write(withEnvFile('.env', process.env)[name] ?? '');
}
