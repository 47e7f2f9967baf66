/** The files and builds of earlier commits, from this repository's history. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { createOnce } from '../support/create-once.ts';

/** The sources and bundles of each commit, shared by all test processes. */
const CACHE = join(import.meta.dirname, '../../node_modules/.cache/releases');

/** The commit of 0.12.0, the one release that `e2e/compatibility/` compares the current code with. */
export const BASELINE = '232046a9';

/** The commit of 0.11.0, the newest release whose nodes are rejected. */
export const TOO_OLD = '8d2f9aac';

/** The reason to skip tests that need these commits, or false. A shallow clone loses the older one first. */
export const missingHistory =
  spawnSync('git', ['cat-file', '-e', `${TOO_OLD}^{commit}`]).status !== 0 &&
  `the history of this checkout does not have ${TOO_OLD}`;

/** The content of a file at a commit. */
export function releasedText(commit: string, path: string): string {
  return execFileSync('git', ['show', `${commit}:${path}`], {
    encoding: 'utf8',
    maxBuffer: 2 ** 28,
  });
}

/** The paths at a commit that end with this suffix. */
export function releasedPaths(commit: string, suffix: string): string[] {
  const args = ['ls-tree', '-r', '--name-only', '--full-tree', commit];
  const paths = execFileSync('git', args, { encoding: 'utf8' }).split('\n');
  return paths.filter((path) => path.endsWith(suffix));
}

/** Extracts these paths of a commit into a folder. */
export function extract(commit: string, paths: readonly string[], folder: string): void {
  fs.mkdirSync(folder, { recursive: true });
  const args = ['archive', commit, ...paths];
  const archive = execFileSync('git', args, { maxBuffer: 2 ** 28 });
  execFileSync('tar', ['-x', '-C', folder], { input: archive });
}

/** Extracts the sources of a commit once, and returns the folder that contains `src`. */
export async function cacheSources(commit: string): Promise<string> {
  // The name of a branch would keep its first content in the cache.
  assert.match(commit, /^[0-9a-f]{7,40}$/, `'${commit}' is not the id of a commit`);
  const root = join(CACHE, commit);
  await createOnce(root, (draft) => extract(commit, ['package.json', 'src'], draft));
  return root;
}

/** The path of the bundle for a node or the command of a commit. It is built only once. */
export async function releasedProgram(
  commit: string,
  entry: 'master' | 'secondary' | 'cli',
): Promise<string> {
  const root = await cacheSources(commit);
  // A bundle contains the paths of its sources, so those must be in their final place first.
  await createOnce(join(root, 'whole'), async (draft) => {
    // Imported here, so that scripts can read `BASELINE` without the development packages.
    const { bundlePrograms } = await import(new URL('../support/bundle.mjs', import.meta.url).href);
    // The oldest commits have no CLI.
    const entries = ['master', 'secondary', 'cli'].filter((name) =>
      fs.existsSync(join(root, `src/${name}.ts`)),
    );
    return bundlePrograms(join(root, 'src'), entries, draft);
  });
  return join(root, 'whole', `${entry}.js`);
}
