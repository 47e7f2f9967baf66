/** How long the slow jobs take. They start first, so that none runs alone at the end. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import type { Job } from './jobs.ts';
import type { JobResult } from './run-job.ts';

const PATH = new URL('durations.json', import.meta.url);
/** The order of shorter jobs does not matter. */
const RECORDED_SECONDS_MIN = 5;

const SECONDS: Record<string, number> = JSON.parse(readFileSync(PATH, 'utf8'));

export function sortLongestFirst(jobs: readonly Job[]): Job[] {
  return jobs.toSorted((a, b) => (SECONDS[b.name] ?? 0) - (SECONDS[a.name] ?? 0));
}

/** Replaces the durations of these jobs. */
export function recordDurations(results: readonly JobResult[]): void {
  for (const { name, seconds } of results) SECONDS[name] = Math.round(seconds);
  const slow = Object.entries(SECONDS).filter(
    ([name, seconds]) => seconds >= RECORDED_SECONDS_MIN && existsSync(name),
  );
  writeFileSync(PATH, `${JSON.stringify(Object.fromEntries(slow.sort()), null, 2)}\n`);
}
