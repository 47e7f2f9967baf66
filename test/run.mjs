/**
 * Runs the tests of `make test`, `--all` or a part of them (`--counted`, `--uncounted`), or the files that are given, as
 * `compile.mjs` has compiled them. Prints a line for each file that is done: the time since the start, and how long the file
 * took. Of single tests it prints those that fail or are skipped.
 */
import { mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { PassThrough } from 'node:stream';
import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { ALONE, FIRST, ONLY_IN_ALL, UNCOUNTED } from './selection.mjs';
import { endTogether } from './support/end-together.mjs';

await endTogether();

/** What the runner of node counts. */
const SUMS = ['tests', 'suites', 'pass', 'fail', 'cancelled', 'skipped', 'todo', 'duration_ms'];
const COMPILED = resolve('node_modules/.cache/compiled');
const compiledOf = (source) => join(COMPILED, source.replace(/\.ts$/, '.js'));
const args = process.argv.slice(2);
const part = args.find((arg) => ['--all', '--counted', '--uncounted'].includes(arg));
const given = args.filter((arg) => arg !== part).map((file) => relative('', file));

/** Whether one of these paths is, or begins, that of the file. */
const isIn = (paths) => (file) => paths.some((path) => file.startsWith(path));

/** All files of tests, those that take long first: none of them is to run alone at the end. */
function allFiles() {
  const found = readdirSync('test', { recursive: true }).map((name) => join('test', name));
  const files = found.filter((file) => file.endsWith('.test.ts')).sort();
  const counted = files.filter((file) => !isIn(UNCOUNTED)(file));
  const uncounted = UNCOUNTED.flatMap((path) => files.filter(isIn([path])));
  const parts = { '--all': files, '--counted': counted, '--uncounted': uncounted };
  const chosen = parts[part] ?? files.filter((file) => !isIn(ONLY_IN_ALL)(file));
  const time = part
    ? '; all take ten to twenty minutes on two cores'
    : ': some three minutes on two cores; `make test-all` runs all';
  console.log(`${chosen.length} files of tests${time}.`);
  return [...chosen.filter(isIn(FIRST)), ...chosen.filter((file) => !isIn(FIRST)(file))];
}

const sources = given.length > 0 ? given : allFiles();
/** By what they are compiled to. */
const alone = new Map(sources.filter(isIn(ALONE)).map((source) => [compiledOf(source), source]));
const shared = sources.filter((source) => !isIn(ALONE)(source));
// The next run removes it, whatever becomes of this one.
const queue = mkdtempSync(join(COMPILED, 'queue-'));
writeFileSync(
  join(queue, 'files'),
  JSON.stringify(shared.map((source) => [source, compiledOf(source)])),
);
process.env.TEST_QUEUE = queue;
if (part) process.env.TEST_ALL = '1';
// Tests wait more than they compute.
const lanes = Array(Math.min(shared.length, availableParallelism() + 2)).fill(
  compiledOf('test/lane.ts'),
);
const tests = inOne([...lanes.map((lane) => [lane]), [...alone.keys()]]);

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
  const own = alone.get(resolve(name));
  const told = own === undefined ? name : `${own} (${seconds} s)`;
  const [source] = told.split(' (');
  if (!sources.includes(source)) return;
  done += 1;
  const count = `${done}`.padStart(`${sources.length}`.length);
  console.log(`${count}/${sources.length}  ${clock()}  ${failed.has(source) ? '✖' : '✔'} ${told}`);
});
/**
 * The events of several runs, each of which takes its files one after the other: one run of all would tell nothing of the
 * second file before the first one has ended. Their sums are told once.
 */
function inOne(lists) {
  const all = new PassThrough({ objectMode: true });
  const sums = new Map();
  const runs = lists.filter((files) => files.length > 0).map((files) => run({ files }));
  let running = runs.length;
  for (const one of runs) {
    one.on('data', (event) => {
      const [, name, count] = /^(\w+) ([\d.]+)$/.exec(event.data?.message ?? '') ?? [];
      const isSum = event.type === 'test:diagnostic' && SUMS.includes(name);
      if (isSum) sums.set(name, (sums.get(name) ?? 0) + Number(count));
      else if (event.type !== 'test:summary') all.write(event);
    });
    one.on('end', () => {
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

/** The time since the start: minutes and seconds. */
function clock() {
  const seconds = Math.floor(performance.now() / 1000);
  return `${Math.floor(seconds / 60)}:${`${seconds % 60}`.padStart(2, '0')}`;
}

/** What is to be read of a test: not that it begins, or that it passes. */
async function* worthReading(events) {
  for await (const event of events) {
    const isSkipped = event.type === 'test:pass' && event.data.skip !== undefined;
    if (isSkipped || !['test:start', 'test:pass'].includes(event.type)) yield event;
  }
  if (done < sources.length) {
    console.error(`${sources.length - done} files of tests did not come to their end.`);
    process.exitCode = 1;
  }
}

tests.compose(worthReading).compose(new spec()).pipe(process.stdout);
