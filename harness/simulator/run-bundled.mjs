/** Runs the given TypeScript program as one bundle, in which a simulation is faster than in separate modules. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { besideSources, options } from '../support/bundle.mjs';

/** Inside `node_modules`, so that the bundle finds the packages. */
const CACHE = resolve('node_modules/.cache');

mkdirSync(CACHE, { recursive: true });
const folder = mkdtempSync(join(CACHE, 'simulator-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
const outfile = join(folder, 'main.mjs');
await build({
  ...options,
  entryPoints: [process.argv[2]],
  outfile,
  packages: 'external',
  plugins: [besideSources],
});
// A program that forks itself must start the bundle.
process.argv.splice(1, 2, outfile);
await import(pathToFileURL(outfile).href);
