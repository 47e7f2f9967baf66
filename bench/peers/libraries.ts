/** The peers' client libraries. They have their own lock file, so that `npm ci` does not install them. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';

const SOURCE = join(import.meta.dirname, 'libraries/');
const TARGET = join(import.meta.dirname, '../../node_modules/.cache/bench-peers/');
/** A copy of the lock file, which exists only after a complete installation. */
const STAMP = join(TARGET, 'node_modules/.installed');

// biome-ignore lint/suspicious/noExplicitAny: the type check runs without the libraries
export type Untyped = any;

export const requireLibrary = createRequire(TARGET);

/** Installs the libraries unless they are up to date, and returns their versions. */
export function installLibraries(): Record<string, string> {
  const lock = readFileSync(join(SOURCE, 'package-lock.json'), 'utf8');
  if (!existsSync(STAMP) || readFileSync(STAMP, 'utf8') !== lock) {
    cpSync(SOURCE, TARGET, { recursive: true });
    const options = ['--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];
    execFileSync('npm', ['ci', ...options], { cwd: TARGET, stdio: 'inherit' });
    writeFileSync(STAMP, lock);
  }
  // The server has the same name as its library.
  const { nats, ...others } = JSON.parse(lock).packages[''].dependencies;
  return { ...others, 'nats.js': nats };
}
