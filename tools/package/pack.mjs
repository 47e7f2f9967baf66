/**
 * `make package`: builds the package, and packs it into the current directory. Arguments go to
 * `npm pack`. The manifest needs `prepare` for installs from git, but npm warns about that script
 * in a tarball, where it never runs. So this packs a copy, whose manifest omits it.
 */
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';

const destination = process.cwd();
// The build also changes to the root of the repository.
await import('./build.mjs');

const manifest = JSON.parse(fs.readFileSync('package.json', 'utf8'));
for (const script of ['prepare', 'prepack', 'postpack']) delete manifest.scripts[script];
// Whole folders are copied, and npm applies the patterns.
const listed = manifest.files
  .filter((/** @type {string} */ pattern) => !pattern.startsWith('!'))
  .map((/** @type {string} */ pattern) => pattern.split('/')[0]);
const isPacked = (/** @type {string} */ path) => basename(path) !== 'node_modules';

/** The package omits the sources, the tests and the minimal example, so links to them become plain paths. */
function unlinkSources(/** @type {string} */ page) {
  const link = /\[([^\]]+)\]\((?:\.\.\/)*((?:src|test|e2e|harness|examples\/minimal)\/[^)]+)\)/g;
  fs.writeFileSync(page, fs.readFileSync(page, 'utf8').replace(link, '$1 (`$2`)'));
}

using folder = fs.mkdtempDisposableSync(join(tmpdir(), 'replicated-log-pack-'));
const copy = folder.path;
for (const name of new Set(['README.md', 'LICENSE', ...listed])) {
  if (!fs.existsSync(name)) continue;
  fs.cpSync(name, join(copy, name), { recursive: true, filter: isPacked });
}
fs.writeFileSync(join(copy, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
for (const page of ['CONTRIBUTING.md', 'docs/README.md', 'docs/internals/reading-path.md'])
  unlinkSources(join(copy, page));
const args = ['pack', '--pack-destination', destination, ...process.argv.slice(2)];
const { status, error } = spawnSync('npm', args, { cwd: copy, stdio: 'inherit' });
if (error !== undefined) throw error;
process.exitCode = status ?? 1;
