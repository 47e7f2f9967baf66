/** Runs the test files of a job in a new process, and collects their results. */
import { resolve } from 'node:path';
import { run } from 'node:test';
import type { TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';
import type { Job } from './jobs.ts';

const TOGETHER = resolve(import.meta.dirname, 'together.ts');
/** The totals with which `node:test` ends a run. */
const TOTAL = /^(?:tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [\d.]+$/;

export interface Failure {
  /** The job's name if its process has failed after the last file. */
  readonly file: string;
  /** The name and the error of the test. */
  readonly text: string;
}

export interface JobResult {
  readonly name: string;
  readonly seconds: number;
  readonly passed: number;
  /** The name and the reason of each skipped test. */
  readonly skipped: readonly string[];
  readonly failures: readonly Failure[];
  readonly diagnostics: readonly string[];
}

export async function runJob({ name, files }: Job): Promise<JobResult> {
  const begin = performance.now();
  const isShared = files.length > 1;
  const entry = isShared ? TOGETHER : resolve(name);
  const skipped: string[] = [];
  const failures: Failure[] = [];
  const diagnostics: string[] = [];
  const path: string[] = [];
  /** In a shared process, each file is one suite at the top level. */
  const unfinishedFiles = isShared ? [...files] : [];
  let passed = 0;
  let unfinished = 0;
  let title = 'none';
  const findFile = () => unfinishedFiles[0] ?? name;
  const fail = (text: string) => failures.push({ file: findFile(), text });
  const watchdog = startWatchdog(findFile, () => title);
  const events = run({ files: [entry], argv: isShared ? files : [] }) as AsyncIterable<TestEvent>;
  for await (const { type, data } of events) {
    if (type === 'test:stdout' || type === 'test:stderr') process.stdout.write(data.message);
    if (type === 'test:diagnostic' && !TOTAL.test(data.message)) diagnostics.push(data.message);
    if (type === 'test:start') path.splice(data.nesting, path.length, data.name);
    if (type !== 'test:enqueue' && type !== 'test:pass' && type !== 'test:fail') continue;
    // Node reports the process itself as a test with the file's name.
    const isProcess = resolve(data.name) === entry;
    const isTopLevel = data.nesting === 0 && !isProcess;
    if (isTopLevel) unfinished += type === 'test:enqueue' ? 1 : -1;
    if (type === 'test:enqueue') continue;
    watchdog.refresh();
    title = [...path.slice(0, data.nesting), isProcess ? findFile() : data.name].join(' > ');
    if (data.skip || data.todo) skipped.push(`${title} (${data.skip || data.todo})`);
    else if (type === 'test:fail') formatFailure(title, data.details.error).forEach(fail);
    else if (isProcess) fail('the process exited before any test had ended');
    else if (data.details.type !== 'suite') passed += 1;
    if (isTopLevel && data.name === unfinishedFiles[0]) unfinishedFiles.shift();
  }
  clearTimeout(watchdog);
  const hasExitedEarly = unfinished > 0 || unfinishedFiles.length > 0;
  if (hasExitedEarly && failures.at(-1)?.file !== findFile())
    fail(`the process exited in ${findFile()}, after: ${title}`);
  const seconds = (performance.now() - begin) / 1000;
  return { name, seconds, passed, skipped, failures, diagnostics };
}

/** Empty for a suite that failed only because a test in it did. */
function formatFailure(title: string, error: Error & { failureType?: string }): string[] {
  if (error.failureType === 'subtestsFailed') return [];
  return [`${title}\n${inspect(error.cause ?? error, { depth: 4 })}`];
}

/**
 * Ends the whole run unless the timer is refreshed; `endTogether` then kills its processes. A rerun would double the
 * wait, so the limit is far above the slowest test on a busy machine.
 */
function startWatchdog(findFile: () => string, readLastTitle: () => string): NodeJS.Timeout {
  const secondsMax = Number(process.env.TEST_SECONDS_MAX || 20 * 60);
  return setTimeout(() => {
    console.log(`\nthe last test that ended: ${readLastTitle()}`);
    console.log(`\nhung: no test of ${findFile()} has ended for ${secondsMax} s`);
    process.exit(1);
  }, secondsMax * 1000);
}
