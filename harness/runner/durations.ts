/** How long the slow test files take. They start first, so that none runs alone at the end. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import type { FileResult } from './run-file.ts';

const PATH = new URL('durations.json', import.meta.url);
/** The order of shorter files does not matter. */
const RECORDED_SECONDS_MIN = 5;

const SECONDS: Record<string, number> = JSON.parse(readFileSync(PATH, 'utf8'));

export function sortLongestFirst(files: readonly string[]): string[] {
  return files.toSorted((a, b) => (SECONDS[b] ?? 0) - (SECONDS[a] ?? 0));
}

/** Replaces the durations of these files. */
export function recordDurations(results: readonly FileResult[]): void {
  for (const { file, seconds } of results) SECONDS[file] = Math.round(seconds);
  const slow = Object.entries(SECONDS).filter(
    ([file, seconds]) => seconds >= RECORDED_SECONDS_MIN && existsSync(file),
  );
  writeFileSync(PATH, `${JSON.stringify(Object.fromEntries(slow.sort()), null, 2)}\n`);
}
