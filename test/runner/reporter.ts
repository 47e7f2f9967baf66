/** A reporter for `node --test`. It groups the events of a lane by test file, and prints one JSON line per report. */
import type { TestEvent } from 'node:test/reporters';
import { inspect } from 'node:util';
import { FILE_ENDS } from './queue.ts';

const FILE_REPORT = new RegExp(`^${FILE_ENDS} (\\S+) (\\S+) (\\S+)$`);
/** The totals with which `node:test` ends a run. They would count the marks between files. */
const TOTAL = /^(?:tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) [\d.]+$/;

export interface FileResult {
  file: string;
  seconds: number;
  cpuSeconds: number;
  passed: number;
  /** The name and the reason of each skipped test. */
  readonly skipped: string[];
  /** The name and the error of each failed test. */
  readonly failures: string[];
  readonly diagnostics: string[];
}

export type Report =
  | { readonly output: string }
  /** The title of a test that has ended, which shows that the lane does not hang. */
  | { readonly ended: string }
  | { readonly result: FileResult }
  /** A failure after the last finished file, such as a crash or a late unhandled rejection. */
  | { readonly laneFailure: string };

export function createResult(): FileResult {
  return {
    file: '',
    seconds: 0,
    cpuSeconds: 0,
    passed: 0,
    skipped: [],
    failures: [],
    diagnostics: [],
  };
}

export default async function* report(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  for await (const item of groupByFile(events)) yield `${escapeLineBreaks(JSON.stringify(item))}\n`;
}

async function* groupByFile(events: AsyncIterable<TestEvent>): AsyncGenerator<Report> {
  let current = createResult();
  const path: string[] = [];
  for await (const event of events) {
    if (event.type === 'test:start') path.splice(event.data.nesting, path.length, event.data.name);
    else if (event.type === 'test:stdout' || event.type === 'test:stderr') {
      yield { output: event.data.message };
    } else if (event.type === 'test:diagnostic') {
      if (!TOTAL.test(event.data.message)) current.diagnostics.push(event.data.message);
    } else if (event.type === 'test:pass' || event.type === 'test:fail') {
      const { name, nesting, skip, todo, details } = event.data;
      const title = [...path.slice(0, nesting), name].join(' > ');
      yield { ended: title };
      const [, file, seconds, cpu] = FILE_REPORT.exec(name) ?? [];
      if (file !== undefined) {
        yield { result: { ...current, file, seconds: Number(seconds), cpuSeconds: Number(cpu) } };
        current = createResult();
      } else if (skip || todo) current.skipped.push(`${title} (${skip || todo})`);
      else if ('error' in details) current.failures.push(...formatFailure(title, details.error));
      else if (details.type !== 'suite' && name !== FILE_ENDS) current.passed += 1;
    }
  }
  for (const failure of current.failures)
    yield { laneFailure: [failure, ...current.diagnostics].join('\n') };
}

/** Empty for a suite that failed only because a test in it did. */
function formatFailure(title: string, error: Error & { failureType?: string }): string[] {
  if (error.failureType === 'subtestsFailed') return [];
  return [`${title}\n${inspect(error.cause ?? error, { depth: 4 })}`];
}

/** JSON allows these two in a string, and `readline` of newer Node versions ends a line at them. */
function escapeLineBreaks(json: string): string {
  return json.replaceAll('\u2028', '\\u2028').replaceAll('\u2029', '\\u2029');
}
