/**
 * `npm test`: selects test files, runs `node --test` on them, and prints one line per file.
 * Individual tests are printed only if they fail or are skipped. The arguments are files, folders
 * or a part from `selection.ts`; `--record` also updates `durations.json`.
 *
 * A failed file that depends on real time is rerun once, alone. If it passes then, the run passes,
 * and the summary lists the file as flaky.
 */
import { recordDurations, sortLongestFirst } from './durations.ts';
import { endTogether } from './end-together.mjs';
import { findGateGroup, GATE } from './gate.ts';
import type { FileResult } from './reporter.ts';
import { runFiles } from './run-files.ts';
import { isIsolated, mayRerun, resolveArguments } from './selection.ts';

/** If more files fail, chance is not the cause, and none is rerun. */
const RERUNS_MAX = 8;
/** A test that retries a step by itself reports that in a diagnostic with this prefix. */
const FLAKY = 'flaky: ';

await endTogether();

const args = process.argv.slice(2);
const files = sortLongestFirst(resolveArguments(args.filter((arg) => arg !== '--record')));

const results = new Map<string, FileResult>();
const laneFailures = await runFiles(files, files.filter(isIsolated), record);

const failed = files.filter(hasFailed);
if (failed.length <= RERUNS_MAX) {
  for (const file of failed.filter(mayRerun)) {
    console.log(`Rerunning ${file} alone.`);
    laneFailures.push(...(await runFiles([file], [file], record)));
  }
}
if (args.includes('--record')) recordDurations([...results.values()]);
if (args.includes('--gate')) printBudgets();
printSummary();

function hasFailed(file: string): boolean {
  return results.get(file)?.failures.length !== 0;
}

/** Prints the result of a file. It replaces the result of an earlier run. */
function record(result: FileResult): void {
  const { file, seconds, cpuSeconds, skipped, failures, diagnostics } = result;
  results.set(file, result);
  const count = `${results.size}`.padStart(`${files.length}`.length);
  const mark = failures.length > 0 ? '✖' : '✔';
  console.log(
    `${count}/${files.length}  ${formatElapsed()}  ${mark} ${file} (${seconds} s, ${cpuSeconds} s CPU)`,
  );
  for (const text of diagnostics) console.log(indent(`ℹ ${text}`));
  for (const text of skipped) console.log(indent(`skipped: ${text}`));
  for (const text of failures) console.log(indent(`✖ ${text}`));
}

/** The groups share the lanes, so each is charged its share of the lanes' time. */
function printBudgets(): void {
  const all = [...results.values()];
  const sumSeconds = (some: FileResult[]) => some.reduce((sum, { seconds }) => sum + seconds, 0);
  for (const group of GATE) {
    const share =
      sumSeconds(all.filter(({ file }) => findGateGroup(file) === group)) / sumSeconds(all);
    const seconds = Math.round((share * performance.now()) / 1000);
    console.log(`time: ${seconds} of ${group.budgetSeconds} s: ${group.name}`);
  }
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
  for (const text of laneFailures) console.log(`failed: a lane, outside any test\n${indent(text)}`);
  const failures = sum(({ failures }) => failures.length) + laneFailures.length;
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
