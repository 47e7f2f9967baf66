/** Runs one test file in a process of its own, and collects its results. */
import { resolve } from 'node:path';
import { run } from 'node:test';
import type { TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';

/** The totals with which `node:test` ends a run. */
const TOTAL = /^(?:tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [\d.]+$/;

export interface FileResult {
  readonly file: string;
  readonly seconds: number;
  readonly passed: number;
  /** The name and the reason of each skipped test. */
  readonly skipped: readonly string[];
  /** The name and the error of each failed test. */
  readonly failures: readonly string[];
  readonly diagnostics: readonly string[];
}

export async function runFile(file: string): Promise<FileResult> {
  const begin = performance.now();
  const skipped: string[] = [];
  const failures: string[] = [];
  const diagnostics: string[] = [];
  const path: string[] = [];
  let passed = 0;
  let unfinished = 0;
  let title = 'none';
  const watchdog = startWatchdog(file, () => title);
  for await (const { type, data } of run({ files: [resolve(file)] }) as AsyncIterable<TestEvent>) {
    if (type === 'test:stdout' || type === 'test:stderr') process.stdout.write(data.message);
    if (type === 'test:diagnostic' && !TOTAL.test(data.message)) diagnostics.push(data.message);
    if (type === 'test:start') path.splice(data.nesting, path.length, data.name);
    if (type !== 'test:enqueue' && type !== 'test:pass' && type !== 'test:fail') continue;
    // Node reports the process itself as a test with the file's name.
    const isProcess = resolve(data.name) === resolve(file);
    if (data.nesting === 0 && !isProcess) unfinished += type === 'test:enqueue' ? 1 : -1;
    if (type === 'test:enqueue') continue;
    watchdog.refresh();
    title = [...path.slice(0, data.nesting), data.name].join(' > ');
    if (data.skip || data.todo) skipped.push(`${title} (${data.skip || data.todo})`);
    else if (type === 'test:fail') failures.push(...formatFailure(title, data.details.error));
    else if (isProcess) failures.push('the process exited before any test had ended');
    else if (data.details.type !== 'suite') passed += 1;
  }
  clearTimeout(watchdog);
  if (unfinished > 0 && failures.length === 0) failures.push(`the process exited after: ${title}`);
  const seconds = (performance.now() - begin) / 1000;
  return { file, seconds, passed, skipped, failures, diagnostics };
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
function startWatchdog(file: string, readLastTitle: () => string): NodeJS.Timeout {
  const secondsMax = Number(process.env.TEST_SECONDS_MAX || 20 * 60);
  return setTimeout(() => {
    console.log(`\nthe last test that ended: ${readLastTitle()}`);
    console.log(`\nhung: no test of ${file} has ended for ${secondsMax} s`);
    process.exit(1);
  }, secondsMax * 1000);
}
