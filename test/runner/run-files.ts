/** Runs compiled test files in parallel lanes, and collects the result of each file. */
import { availableParallelism } from 'node:os';
import { run } from 'node:test';
import type { TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';
import { FILE_ENDS, FileQueue } from './queue.ts';

/** More lanes than cores, because tests spend much of their time waiting. */
const LANES = availableParallelism() + 2;
const FILE_REPORT = new RegExp(`^${FILE_ENDS} (\\S+) (.+)$`);
/** The totals with which `node:test` ends a run. The runner counts for itself. */
const TOTAL = /^(?:tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [\d.]+$/;

export interface FileResult {
  readonly file: string;
  /** Wall-clock and CPU time, as text. */
  readonly times: string;
  readonly passed: number;
  /** The name and the reason of each skipped test. */
  readonly skipped: readonly string[];
  /** The name and the error of each failed test. */
  readonly failures: readonly string[];
  readonly diagnostics: readonly string[];
}

const emptyResult = () => ({
  passed: 0,
  skipped: [] as string[],
  failures: [] as string[],
  diagnostics: [] as string[],
});

/**
 * Runs the files, and calls `onResult` once for each. A file that did not finish has failed.
 *
 * @param isolated those of the files that need a process of their own
 * @returns the failures of lanes outside any test, such as a crash or a late unhandled rejection
 */
export async function runFiles(
  files: readonly string[],
  isolated: readonly string[],
  onResult: (result: FileResult) => void,
): Promise<string[]> {
  const unfinished = new Set(files);
  const laneFailures: string[] = [];
  const runQueue = async (queue: FileQueue) => {
    const failures = await runLane(queue, (result) => {
      unfinished.delete(result.file);
      onResult(result);
    });
    laneFailures.push(...failures);
  };
  const shared = files.filter((file) => !isolated.includes(file));
  const queue = FileQueue.create(shared);
  const lanes = Array.from({ length: Math.min(shared.length, LANES) }, () => runQueue(queue));
  for (const file of isolated) await runQueue(FileQueue.create([file]));
  await Promise.all(lanes);
  if (unfinished.size === 0) return laneFailures;
  const failures = [['the file did not finish', ...laneFailures].join('\n')];
  for (const file of unfinished)
    onResult({ ...emptyResult(), file, times: 'unfinished', failures });
  return [];
}

/** Runs one lane until the queue is empty. Returns the failures after its last finished file. */
async function runLane(queue: FileQueue, onResult: (result: FileResult) => void) {
  let current = emptyResult();
  const path: string[] = [];
  const events: AsyncIterable<TestEvent> = run({ files: [queue.entryPoint] });
  for await (const event of events) {
    if (event.type === 'test:start') path.splice(event.data.nesting, path.length, event.data.name);
    else if (event.type === 'test:stdout' || event.type === 'test:stderr') {
      process.stdout.write(event.data.message);
    } else if (event.type === 'test:diagnostic') {
      if (!TOTAL.test(event.data.message)) current.diagnostics.push(event.data.message);
    } else if (event.type === 'test:pass' || event.type === 'test:fail') {
      const { name, nesting, skip, todo, details } = event.data;
      const title = [...path.slice(0, nesting), name].join(' > ');
      const [, file, times = ''] = FILE_REPORT.exec(name) ?? [];
      if (file !== undefined) {
        onResult({ ...current, file, times });
        current = emptyResult();
      } else if (skip || todo) current.skipped.push(`${title} (${skip || todo})`);
      else if ('error' in details) current.failures.push(...formatFailure(title, details.error));
      else if (details.type !== 'suite' && name !== FILE_ENDS) current.passed += 1;
    }
  }
  return current.failures.map((failure) => [failure, ...current.diagnostics].join('\n'));
}

/** Empty for a suite that failed only because a test in it did. */
function formatFailure(title: string, error: Error & { failureType?: string }): string[] {
  if (error.failureType === 'subtestsFailed') return [];
  return [`${title}\n${inspect(error.cause ?? error, { depth: 4 })}`];
}
