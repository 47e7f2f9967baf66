/**
 * The earlier releases, and their files in this repository's history. A `revision` is the version
 * of a release, or the id of a commit that is no release.
 */

import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { createOnce } from '../support/create-once.ts';
import { isInDepth } from '../support/depth.ts';
import { newDirectory } from '../support/directory.ts';

/** The sources and bundles of each commit, shared by all test processes. */
const CACHE = fileURLToPath(new URL('../../node_modules/.cache/releases', import.meta.url));

/**
 * The commit of each release, oldest first; add each new release here. `e2e/compatibility/` checks
 * the current code against each. 0.1.0-a and 0.1.0-b are early builds that also report 0.1.0.
 */
const COMMITS = {
  '0.1.0-a': '70c6cdc',
  '0.1.0-b': '80aa89c',
  '0.1.0': '6d1e352',
  '0.3.0': 'f08605e8',
  '0.4.0': 'c36a549a',
  '0.5.0': 'b3725a59',
  '0.6.0': '66931548',
  '0.7.0': '12dad72e',
  '0.8.0': 'd1dc3d13',
  '0.9.0': '38f12ce3',
  '0.10.0': '2c6b5be2',
} as const;

/** The commit of 0.11.0. */
export const BASELINE = '8d2f9aac';

export type Release = keyof typeof COMMITS;

export const RELEASES = Object.keys(COMMITS) as readonly Release[];

/** The oldest release that all later ones interoperate with and whose data they open. */
export const RELEASED = RELEASES[0] as Release;

export const NEWEST = RELEASES.at(-1) as Release;

/** Set by `make promises`. Without it, only the newest release's examples run. */
export const isAllReleases = process.env.ALL_RELEASES === '1';

/** False in the gate, which leaves out the expensive checks of older versions. */
export const isThorough = isInDepth || isAllReleases;

/** The releases for checks that start processes. The gate checks only the newest. */
export const RELEASES_TO_RUN: readonly Release[] = isThorough ? RELEASES : [NEWEST];

/** A revision that wrote each stored format. All later commits support what it added. */
export const FORMATS = {
  'replicated-log/1': 'ffd9321',
  'replicated-log/1 with complete records': 'c83d3bf',
  'replicated-log/2': 'f7bdb7e',
  'replicated-log/2 with openMs records': '0.1.0-a',
  'replicated-log/2 with time records': '628d6e2',
  'replicated-log/2 with tags': '35bc2356',
  'replicated-log-index/1': '35bc2356',
  'replicated-log-index/2': 'c435f7b3',
  'replicated-log-lookup/1': 'c435f7b3',
  'replicated-log-scrub/1': '3073b719',
  'replicated-log-checkpoint/1': '0a301b3e',
  members: '0.1.0-a',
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
  'streams/4': '19be1b23',
  'outbox tables 1': 'f212ee3e',
  'command ids': '23b222cc',
  'read model checkpoints 1': '3e8f631c',
} as const;

export type Format = keyof typeof FORMATS;

/** The reason to skip tests of earlier releases, or false if their commits are available. */
export const missingHistory = skipReason(resolveCommit(RELEASED));
if (missingHistory && isAllReleases) throw new Error(`${missingHistory}; fetch the whole history`);

/** The commit of a release. Returns a commit id unchanged, and throws for any other string. */
export function resolveCommit(revision: string): string {
  if (Object.hasOwn(COMMITS, revision)) return COMMITS[revision as Release];
  if (/^[0-9a-f]{7,40}$/.test(revision)) return revision;
  throw new Error(
    `unknown release '${revision}'; use a commit id or one of ${RELEASES.join(', ')}`,
  );
}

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

/** Whether a revision is `ancestor` or comes after it. Throws if either is an unknown version. */
export function contains(revision: string, ancestor: string): boolean {
  const commit = resolveCommit(revision);
  const ancestry = ancestries.get(commit) ?? `\n${execFileSync('git', ['rev-list', commit])}`;
  ancestries.set(commit, ancestry);
  return ancestry.includes(`\n${resolveCommit(ancestor)}`);
}

export function supports(revision: string, format: Format): boolean {
  return contains(revision, FORMATS[format]);
}

/** The revision of a format in `FORMATS`, and each release that supports it. None without the history. */
export function listRevisionsWith(format: Format): string[] {
  if (missingHistory) return [];
  const releases = RELEASES.filter((release) => supports(release, format));
  return [...new Set([FORMATS[format], ...releases])];
}

/** The content of a file in a release. */
export function releasedText(revision: string, path: string): string {
  return execFileSync('git', ['show', `${resolveCommit(revision)}:${path}`], {
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  });
}

/** The paths in a release that end with this suffix. */
export function releasedPaths(revision: string, suffix: string): string[] {
  const args = ['ls-tree', '-r', '--name-only', '--full-tree', resolveCommit(revision)];
  const paths = execFileSync('git', args, { encoding: 'utf8' }).split('\n');
  return paths.filter((path) => path.endsWith(suffix));
}

/** Extracts these paths of a release into a folder that is removed after the test. */
export function releasedFolder(t: TestContext, revision: string, ...paths: string[]): string {
  const folder = newDirectory(t);
  extract(revision, paths, folder);
  return folder;
}

export function extract(revision: string, paths: readonly string[], folder: string): void {
  fs.mkdirSync(folder, { recursive: true });
  const args = ['archive', resolveCommit(revision), ...paths];
  const archive = execFileSync('git', args, { maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x', '-C', folder], { input: archive });
}

/** Extracts the sources of a revision once, and returns the folder that contains `src`. */
export async function cacheSources(revision: string): Promise<string> {
  const root = join(CACHE, resolveCommit(revision));
  await createOnce(root, (draft) => extract(revision, ['package.json', 'src'], draft));
  return root;
}

/** The path of the bundle for a node or the command of a release. Each commit is built only once. */
export async function releasedProgram(
  revision: string,
  entry: 'master' | 'secondary' | 'cli',
): Promise<string> {
  const root = await cacheSources(revision);
  // A bundle contains the paths of its sources, so those must be in their final place first.
  await createOnce(join(root, 'whole'), async (draft) => {
    // Imported here, so that scripts can resolve a commit without the development packages.
    const { bundlePrograms } = await import(new URL('../support/bundle.mjs', import.meta.url).href);
    // The oldest commits have no CLI.
    const entries = ['master', 'secondary', 'cli'].filter((name) =>
      fs.existsSync(join(root, `src/${name}.ts`)),
    );
    return bundlePrograms(join(root, 'src'), entries, draft);
  });
  return join(root, 'whole', `${entry}.js`);
}
