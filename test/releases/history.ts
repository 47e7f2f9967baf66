/** The earlier releases, and their files in this repository's history. */
import { execFileSync } from 'node:child_process';
import type { TestContext } from 'node:test';
import { newDirectory } from '../support/directory.ts';

/**
 * The commits that count as releases, oldest first; add each new release here. `test/compatibility/`
 * checks the current code against each.
 */
export const RELEASES = ['70c6cdc', '80aa89c', '6d1e352'] as const;

/** The oldest release that all later ones interoperate with and whose data they open. */
export const [RELEASED] = RELEASES;

/** A commit that wrote each on-disk format, and what was new in that format. */
export const FORMATS: readonly (readonly [commit: string, format: string])[] = [
  ['ffd9321', 'replicated-log/1'],
  ['c83d3bf', 'replicated-log/1, with records of completeness'],
  ['f7bdb7e', 'replicated-log/2'],
  [RELEASED, 'replicated-log/2, with notes of the time and a list of members'],
  ['628d6e2', 'replicated-log/2, with times of messages'],
];

/** The reason to skip tests of earlier releases, or false if their commits are available. */
export const missingHistory = skipReason(RELEASED);

function skipReason(commit: string): string | false {
  try {
    execFileSync('git', ['cat-file', '-e', `${commit}^{commit}`], { stdio: 'ignore' });
    return false;
  } catch {
    return `the history of this checkout does not have ${commit}`;
  }
}

/** The content of a file in a release. */
export function releasedText(commit: string, path: string): string {
  return execFileSync('git', ['show', `${commit}:${path}`], {
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  });
}

/** The paths in a release that end with this suffix. */
export function releasedPaths(commit: string, suffix: string): string[] {
  const args = ['ls-tree', '-r', '--name-only', '--full-tree', commit];
  const paths = execFileSync('git', args, { encoding: 'utf8' }).split('\n');
  return paths.filter((path) => path.endsWith(suffix));
}

/** Extracts these paths of a release into a folder that is removed after the test. */
export function releasedFolder(t: TestContext, commit: string, ...paths: string[]): string {
  const folder = newDirectory(t);
  const archive = execFileSync('git', ['archive', commit, ...paths], { maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x', '-C', folder], { input: archive });
  return folder;
}
