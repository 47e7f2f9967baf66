/** The earlier releases, and their files in this repository's history. */

import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { createOnce } from '../support/create-once.ts';
import { isInDepth } from '../support/depth.ts';
import { newDirectory } from '../support/directory.ts';

const { bundlePrograms } = await import(new URL('../support/bundle.mjs', import.meta.url).href);

/** The sources and bundles of each commit, shared by all test processes. */
const CACHE = fileURLToPath(new URL('../../node_modules/.cache/releases', import.meta.url));

/**
 * The commits that count as releases, oldest first; add each new release here. `test/compatibility/`
 * checks the current code against each.
 */
export const RELEASES = [
  '70c6cdc',
  '80aa89c',
  '6d1e352',
  'f08605e8',
  'c36a549a',
  'b3725a59',
  '66931548',
  '12dad72e',
] as const;

export type Release = (typeof RELEASES)[number];

/** The oldest release that all later ones interoperate with and whose data they open. */
export const [RELEASED] = RELEASES;

export const NEWEST = RELEASES.at(-1) as Release;

/** Set by `make promises`. Without it, only the newest release's own tests and examples run. */
export const isAllReleases = process.env.ALL_RELEASES === '1';

/** False in the gate, which leaves out the expensive checks of older versions. */
export const isThorough = isInDepth || isAllReleases;

/** The releases for checks that start processes. The gate checks only the newest. */
export const RELEASES_TO_RUN: readonly Release[] = isThorough ? RELEASES : [NEWEST];

/** A commit that wrote each stored format. All later commits support what it added. */
export const FORMATS = {
  'replicated-log/1': 'ffd9321',
  'replicated-log/1 with complete records': 'c83d3bf',
  'replicated-log/2': 'f7bdb7e',
  'replicated-log/2 with openMs records': '70c6cdc',
  'replicated-log/2 with time records': '628d6e2',
  'replicated-log/2 with tags': '35bc2356',
  'replicated-log-index/1': '35bc2356',
  'replicated-log-index/2': 'c435f7b3',
  'replicated-log-lookup/1': 'c435f7b3',
  'replicated-log-scrub/1': '3073b719',
  'replicated-log-checkpoint/1': '0a301b3e',
  members: '70c6cdc',
  'replicated-log-members/1': 'd255804',
  'replicated-log-consumers/1': '27ad72c8',
  'replicated-log-consumers/1 with due': '824fb6ed',
  'replicated-log-consumers/2': '15898f0b',
  'replicated-log-consumers/2 with filterChanges': '354bbfe3',
  'replicated-log-consumers/2 with round': '354bbfe3',
  'replicated-log-consumers/2 with replayed': '37f6604b',
  'replicated-log-consumers/2 with tagsAtPause': '69595dcc',
  'replicated-log-consumers/3': 'cca0357b',
  'replicated-log-consumers-patch/1': '0a301b3e',
  backup: '1d1aace9',
  'restored backup': '93977759',
  'streams/1': '6efd741',
  'streams/2': '619f9a8',
  'streams/3': '54d685af',
  'outbox tables 1': 'f212ee3e',
} as const;

export type Format = keyof typeof FORMATS;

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

/** The ids of a commit and of its ancestors, each after a line break. */
const ancestries = new Map<string, string>();

/** Whether a commit is `ancestor` or comes after it. `ancestor` is a commit id or its prefix. */
export function contains(commit: string, ancestor: string): boolean {
  const ancestry = ancestries.get(commit) ?? `\n${execFileSync('git', ['rev-list', commit])}`;
  ancestries.set(commit, ancestry);
  return ancestry.includes(`\n${ancestor}`);
}

export function supports(commit: string, format: Format): boolean {
  return contains(commit, FORMATS[format]);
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
  extract(commit, paths, folder);
  return folder;
}

export function extract(commit: string, paths: readonly string[], folder: string): void {
  fs.mkdirSync(folder, { recursive: true });
  const archive = execFileSync('git', ['archive', commit, ...paths], { maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x', '-C', folder], { input: archive });
}

/** Extracts the sources of a commit once, and returns the folder that contains `src`. */
export async function cacheSources(commit: string): Promise<string> {
  const root = join(CACHE, commit);
  await createOnce(root, (draft) => extract(commit, ['package.json', 'src'], draft));
  return root;
}

/** The path of the bundle for a node or the command of a release. Each commit is built only once. */
export async function releasedProgram(
  commit: string,
  entry: 'master' | 'secondary' | 'cli',
): Promise<string> {
  const root = await cacheSources(commit);
  // A bundle contains the paths of its sources, so those must be in their final place first.
  await createOnce(join(root, 'whole'), (draft) => {
    // The oldest commits have no CLI.
    const entries = ['master', 'secondary', 'cli'].filter((name) =>
      fs.existsSync(join(root, `src/${name}.ts`)),
    );
    return bundlePrograms(join(root, 'src'), entries, draft);
  });
  return join(root, 'whole', `${entry}.js`);
}
