/**
 * Runs compiled test files in parallel lanes. Each lane has its own `node --test`, because one for
 * all would print the results of a lane only after the previous lane has ended.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { availableParallelism } from 'node:os';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';
import { compiledPath, FileQueue } from './queue.ts';
import { createResult, type FileResult, type Report } from './reporter.ts';
import { testSecondsMax } from './selection.ts';

/** More lanes than cores, because tests spend much of their time waiting. */
const LANES = availableParallelism() + 2;
const LANE_ARGUMENTS = [
  '--enable-source-maps',
  // The code cache is valid only if `npm run compile` has the same V8 flags.
  '--wasm-tiering-budget=1000000000',
  '--test',
  `--test-reporter=${pathToFileURL(compiledPath('test/runner/reporter.ts'))}`,
  compiledPath('test/runner/lane.ts'),
];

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
  const runQueue = async (queue: FileQueue): Promise<void> => {
    let hasProgressed = false;
    const failures = await runLane(queue, (result) => {
      hasProgressed = true;
      unfinished.delete(result.file);
      onResult(result);
    });
    laneFailures.push(...failures);
    if (hasProgressed && queue.hasUnclaimed) await runQueue(queue);
  };
  const shared = files.filter((file) => !isolated.includes(file));
  const queue = FileQueue.create(shared);
  const lanes = Array.from({ length: Math.min(shared.length, LANES) }, () => runQueue(queue));
  for (const file of isolated) await runQueue(FileQueue.create([file]));
  await Promise.all(lanes);
  if (unfinished.size === 0) return laneFailures;
  const failures = [['the file did not finish', ...laneFailures].join('\n')];
  for (const file of unfinished) onResult({ ...createResult(), file, failures });
  return [];
}

/** Runs one lane to its end. Returns the failures after its last finished file. */
async function runLane(queue: FileQueue, onResult: (result: FileResult) => void) {
  const child = spawn(process.execPath, LANE_ARGUMENTS, {
    env: { ...process.env, TEST_QUEUE: queue.path },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const closed = once(child, 'close');
  const failures: string[] = [];
  let hasFailedFile = false;
  const watchdog = startWatchdog(() => queue.readRunning(child.pid as number));
  for await (const line of createInterface({ input: child.stdout })) {
    const report: Report = JSON.parse(line);
    if ('ended' in report) watchdog.recordEnd(report.ended);
    else if ('output' in report) process.stdout.write(report.output);
    else if ('laneFailure' in report) failures.push(report.laneFailure);
    else {
      hasFailedFile ||= report.result.failures.length > 0;
      onResult(report.result);
    }
  }
  const [code, signal] = await closed;
  watchdog.stop();
  const isExplained = code === 0 || hasFailedFile || failures.length > 0;
  return isExplained ? failures : [`node --test exited with ${code ?? signal}`];
}

/**
 * Ends the whole run if no test of a lane ends for too long; `endTogether` then kills its processes. Output is not
 * progress, because a hung test may log its retries. A timer in the lane would not fire during an endless loop, and a
 * rerun would double the wait.
 */
function startWatchdog(readFile: () => string) {
  let lastTest = 'none';
  let seconds = 0;
  const timer = setInterval(() => {
    seconds += 1;
    const file = readFile();
    if (file === '' || seconds < testSecondsMax(file)) return;
    console.log(`\nthe last test that ended: ${lastTest}`);
    console.log(`\nhung: no test of ${file} has ended for ${testSecondsMax(file)} s`);
    process.exit(1);
  }, 1000);
  return {
    recordEnd(title: string) {
      lastTest = title;
      seconds = 0;
    },
    stop: () => clearInterval(timer),
  };
}
