/**
 * Runs the client and process tests of a release against the current nodes, command and client.
 * By default, only the newest release's run. `ONLY` selects among the files of all releases:
 *
 *     ALL_RELEASES=1 npm test -- test/releases/own-tests.release.test.ts
 *     ONLY='0.1.0-b:.*(api|health)' npm test -- test/releases/own-tests.release.test.ts
 */
import { describe, it, type TestContext } from 'node:test';
import { type Check, HANGS } from '../compatibility/differences.ts';
import { assertNoMismatches, expectedOf, mismatches, reportFlaky } from '../compatibility/guard.ts';
import { isAllReleases, missingHistory, NEWEST, RELEASES, type Release } from './history.ts';
import { createTree, type FileResult, runFiles, skipTest } from './release-tree.ts';
import { allTestFiles, NEEDING_HISTORY } from './selection.ts';

const { ONLY } = process.env;

function selectFiles(release: Release): string[] {
  if (ONLY) return allTestFiles(release).filter((file) => `${release}:${file}`.match(ONLY));
  return isAllReleases || release === NEWEST ? allTestFiles(release) : [];
}

function findMismatches(release: Release, { file, failures }: FileResult): string[] {
  const broken = failures.map(({ name, reason, stderr }) => {
    return { what: name, how: reason, detail: stderr };
  });
  return mismatches(release, file as Check, broken);
}

async function checkFiles(t: TestContext, release: Release, files: string[]): Promise<void> {
  const tree = await createTree(t, release, files);
  for (const { check, what, how } of expectedOf(release)) {
    if (how === HANGS && files.includes(check))
      skipTest(tree, check, what.split(' > ').at(-1) as string);
  }
  for (const [file, title] of Object.entries(NEEDING_HISTORY[release] ?? {})) {
    if (files.includes(file)) skipTest(tree, file, title);
  }
  const confirmed: string[] = [];
  for (const result of await runFiles(tree, files)) {
    const first = findMismatches(release, result);
    if (first.length === 0) continue;
    // The tests of a release have short timeouts, which a busy machine can exceed.
    const [rerun] = (await runFiles(tree, [result.file])) as [FileResult];
    const second = findMismatches(release, rerun);
    if (second.length === 0) reportFlaky(t, release, result.file, first.join('\n'));
    confirmed.push(...second);
  }
  assertNoMismatches(confirmed);
}

describe('the tests of', { skip: missingHistory }, () => {
  for (const release of missingHistory ? [] : RELEASES) {
    const files = selectFiles(release);
    if (files.length > 0)
      it(`${release} pass, in ${files.length} files`, (t) => checkFiles(t, release, files));
  }
});
