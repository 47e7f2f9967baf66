/**
 * The test runner. Runs the compiled tests of `make test`, of one part of the full suite (see
 * `PARTS`), or the given files. Prints one line per finished file, with the elapsed time and the
 * file's duration. Individual tests are printed only if they fail or are skipped.
 */
import { mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { PassThrough } from 'node:stream';
import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { endTogether } from './end-together.mjs';
import {
  ALONE,
  FIRST,
  ONLY_IN_ALL,
  QUICK_EXCEPTIONS,
  SIMULATIONS,
  UNCOUNTED,
} from './selection.mjs';

await endTogether();

/** The totals that `node:test` reports. */
const SUMS = ['tests', 'suites', 'pass', 'fail', 'cancelled', 'skipped', 'todo', 'duration_ms'];
const COMPILED = resolve('node_modules/.cache/compiled');
const compiledOf = (source) => join(COMPILED, source.replace(/\.ts$/, '.js'));

/** A filter for the files that start with one of these paths. */
const isIn = (paths) => (file) => paths.some((path) => file.startsWith(path));

const isQuick = (file) => !isIn(ONLY_IN_ALL)(file) || QUICK_EXCEPTIONS.includes(file);

/** The parts of the full suite, each a function from all test files to those of the part. */
const PARTS = {
  '--all': (files) => files,
  '--counted': (files) => files.filter((file) => !isIn([...UNCOUNTED, ...SIMULATIONS])(file)),
  '--uncounted': (files) => UNCOUNTED.flatMap((path) => files.filter(isIn([path]))),
  '--simulations': (files) => SIMULATIONS.flatMap((path) => files.filter(isIn([path]))),
};

const args = process.argv.slice(2);
const part = args.find((arg) => arg in PARTS);
const given = args.filter((arg) => arg !== part).map((file) => relative('', file));

/** The selected test files. Slow files come first, so that none of them runs alone at the end. */
function selectFiles() {
  const found = readdirSync('test', { recursive: true }).map((name) => join('test', name));
  const files = found.filter((file) => file.endsWith('.test.ts')).sort();
  const chosen = PARTS[part]?.(files) ?? files.filter(isQuick);
  console.log(`${chosen.length} test files${part ? '' : '; `make test-all` runs all'}.`);
  return [...chosen.filter(isIn(FIRST)), ...chosen.filter((file) => !isIn(FIRST)(file))];
}

const sources = given.length > 0 ? given : selectFiles();
/** The files that need their own process, by compiled path. */
const alone = new Map(sources.filter(isIn(ALONE)).map((source) => [compiledOf(source), source]));
const shared = sources.filter((source) => !isIn(ALONE)(source));
// No cleanup is needed: the next compilation removes this directory.
const queue = mkdtempSync(join(COMPILED, 'queue-'));
writeFileSync(
  join(queue, 'files'),
  JSON.stringify(shared.map((source) => [source, compiledOf(source)])),
);
process.env.TEST_QUEUE = queue;
if (part) process.env.TEST_ALL = '1';
// More lanes than cores, because tests spend much of their time waiting.
const lanes = Array(Math.min(shared.length, availableParallelism() + 2)).fill(
  compiledOf('test/runner/lane.ts'),
);
const tests = runInParallel([...lanes.map((lane) => [lane]), [...alone.keys()]]);

const failed = new Set();
let done = 0;
tests.on('data', ({ type, data }) => {
  if (type === 'test:fail' && (data.todo === undefined || data.todo === false)) {
    process.exitCode = 1;
  }
  if (type !== 'test:complete') return;
  const { name, nesting, file, details } = data;
  if (details.passed === false && file !== undefined) failed.add(relative('', file));
  if (nesting > 0) return;
  const seconds = (details.duration_ms / 1000).toFixed(1);
  const isolated = alone.get(resolve(name));
  const label = isolated === undefined ? name : `${isolated} (${seconds} s)`;
  const [source] = label.split(' (');
  if (!sources.includes(source)) return;
  done += 1;
  const count = `${done}`.padStart(`${sources.length}`.length);
  console.log(`${count}/${sources.length}  ${clock()}  ${failed.has(source) ? '✖' : '✔'} ${label}`);
});

/**
 * Runs the lists in parallel, merges their events and adds up their totals. A single `run()` would
 * buffer the events of each file until the previous file has finished.
 */
function runInParallel(lists) {
  const all = new PassThrough({ objectMode: true });
  const sums = new Map();
  const runs = lists.filter((files) => files.length > 0).map((files) => run({ files }));
  let running = runs.length;
  for (const events of runs) {
    events.on('data', (event) => {
      const [, name, count] = /^(\w+) ([\d.]+)$/.exec(event.data?.message ?? '') ?? [];
      const isSum = event.type === 'test:diagnostic' && SUMS.includes(name);
      if (isSum) sums.set(name, (sums.get(name) ?? 0) + Number(count));
      else if (event.type !== 'test:summary') all.write(event);
    });
    events.on('end', () => {
      running -= 1;
      if (running > 0) return;
      sums.set('duration_ms', Math.round(performance.now()));
      for (const [name, sum] of sums) {
        all.write({ type: 'test:diagnostic', data: { nesting: 0, message: `${name} ${sum}` } });
      }
      all.end();
    });
  }
  return all;
}

/** The elapsed time, as minutes and seconds. */
function clock() {
  const seconds = Math.floor(performance.now() / 1000);
  return `${Math.floor(seconds / 60)}:${`${seconds % 60}`.padStart(2, '0')}`;
}

/** Drops the events of tests that start or pass. */
async function* withoutPasses(events) {
  for await (const event of events) {
    const isSkipped = event.type === 'test:pass' && event.data.skip !== undefined;
    if (isSkipped || !['test:start', 'test:pass'].includes(event.type)) yield event;
  }
  if (done < sources.length) {
    console.error(`${sources.length - done} test files did not finish.`);
    process.exitCode = 1;
  }
}

tests.compose(withoutPasses).compose(new spec()).pipe(process.stdout);
