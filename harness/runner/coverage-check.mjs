/**
 * Fails if coverage is too low. Reads c8's JSON summary, because a second c8 report would take half
 * a minute. With `--core`, it checks only the core.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { transformSync } from 'esbuild';
import { listCoreSources } from '../support/imports.ts';

const { total, ...files } = JSON.parse(readFileSync('coverage/coverage-summary.json', 'utf8'));
const CORE = new Set(listCoreSources().map((path) => resolve(path)));
const isCore = (path) => CORE.has(resolve(path));

/** Requires a minimum line and branch coverage over these files together. */
function requireCoverage(what, paths, percentMin) {
  for (const kind of ['lines', 'branches']) {
    const sum = (field) => paths.reduce((all, path) => all + files[path][kind][field], 0);
    const percent = (100 * sum('covered')) / sum('total');
    console.log(
      `${what}: ${percent.toFixed(2)} % of the ${kind} are covered; required: ${percentMin} %`,
    );
    if (!(percent >= percentMin)) process.exitCode = 1;
  }
}

const isCoreOnly = process.argv.includes('--core');
const paths = Object.keys(files);

/** Whether a source file has run-time code. A file with only types compiles to nothing. */
function isCode(source) {
  return transformSync(readFileSync(source, 'utf8'), { loader: 'ts' }).code !== '';
}

const sources = readdirSync('src', { recursive: true })
  .map((name) => join('src', name))
  .filter((path) => !isCoreOnly || isCore(path));
for (const source of sources.filter((path) => path.endsWith('.ts') && !path.endsWith('.d.ts'))) {
  if (paths.includes(resolve(source)) || !isCode(source)) continue;
  console.error(`${source}: no test loads it`);
  process.exitCode = 1;
}
requireCoverage('the core', paths.filter(isCore), 100);
if (!isCoreOnly)
  requireCoverage(
    'the rest',
    paths.filter((path) => !isCore(path)),
    95,
  );
