/**
 * `npm test`: runs test files with `node:test`, longest first, and prints one line per file.
 * Individual tests are printed only if they fail or are skipped. The arguments are files, folders
 * or a part from `selection.ts`, such as `--gate`; `--record` also updates `durations.json`.
 *
 * A failed file that depends on real time is rerun once, alone. If it passes then, the run passes,
 * and the summary lists the file as flaky.
 */
import { availableParallelism } from 'node:os';
import { recordDurations, sortLongestFirst } from './durations.ts';
import { type FileResult, runFile } from './run-file.ts';
import { findArea, mayRerun, resolveArguments } from './selection.ts';

/** More files than cores, because tests spend much of their time waiting. */
const CONCURRENCY = availableParallelism() + 2;
/** With more browsers at once, nodes stall for seconds and the web UI reports them as down. */
const BROWSERS_MAX = 2;
/** If more files fail, chance is not the cause, and none is rerun. */
const RERUNS_MAX = 8;
/** A test that retries a step by itself reports that in a diagnostic with this prefix. */
const FLAKY = 'flaky: ';

const args = process.argv.slice(2);
const files = sortLongestFirst(resolveArguments(args.filter((arg) => arg !== '--record')));

const results = new Map<string, FileResult>();
const waiting = new Set(files);
await Promise.all(Array.from({ length: CONCURRENCY }, (_, slot) => runWaitingFiles(slot)));

const failed = files.filter(hasFailed);
if (failed.length <= RERUNS_MAX) {
  for (const file of failed.filter(mayRerun)) {
    console.log(`Rerunning ${file} alone.`);
    record(await runFile(file));
  }
}
if (args.includes('--record')) recordDurations([...results.values()]);
printSummary();

async function runWaitingFiles(slot: number): Promise<void> {
  for (const file of waiting) {
    if (slot >= BROWSERS_MAX && findArea(file) === 'browser') continue;
    waiting.delete(file);
    record(await runFile(file));
  }
}

function hasFailed(file: string): boolean {
  return results.get(file)?.failures.length !== 0;
}

/** Prints the result of a file. It replaces the result of an earlier run. */
function record(result: FileResult): void {
  const { file, seconds, skipped, failures, diagnostics } = result;
  results.set(file, result);
  const count = `${results.size}`.padStart(`${files.length}`.length);
  const mark = failures.length > 0 ? '✖' : '✔';
  console.log(
    `${count}/${files.length}  ${formatElapsed()}  ${mark} ${file} (${seconds.toFixed(1)} s)`,
  );
  for (const text of diagnostics) console.log(indent(`ℹ ${text}`));
  for (const text of skipped) console.log(indent(`skipped: ${text}`));
  for (const text of failures) console.log(indent(`✖ ${text}`));
}

function printSummary(): void {
  const all = [...results.values()];
  const sum = (count: (result: FileResult) => number) =>
    all.reduce((total, result) => total + count(result), 0);
  console.log();
  for (const file of failed) console.log(`${hasFailed(file) ? 'failed: ' : FLAKY}${file}`);
  for (const text of all.flatMap(({ diagnostics }) => diagnostics)) {
    if (text.startsWith(FLAKY)) console.log(text);
  }
  const failures = sum(({ failures }) => failures.length);
  const skipped = sum(({ skipped }) => skipped.length);
  console.log(`${sum(({ passed }) => passed)} passed, ${failures} failed, ${skipped} skipped`);
  if (failures > 0) process.exitCode = 1;
}

function indent(text: string): string {
  return text.replace(/^/gm, '    ');
}

/** The elapsed time, as minutes and seconds. */
function formatElapsed(): string {
  const seconds = Math.floor(performance.now() / 1000);
  return `${Math.floor(seconds / 60)}:${`${seconds % 60}`.padStart(2, '0')}`;
}
