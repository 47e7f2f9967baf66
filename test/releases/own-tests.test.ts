/**
 * Runs the tests of each release against the current nodes, command and client. Client tests run
 * first, then a random sample of the process tests until the time is up. Process tests that are
 * unchanged in the current suite are skipped, unless `ONLY` selects them.
 *
 *     ONLY=test/processes/api npm test -- test/releases/own-tests.test.ts
 *     ONLY='80aa89c:.*(api|health)' npm test -- test/releases/own-tests.test.ts
 */

import { existsSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, it } from 'node:test';
import { type Check, HANGS } from '../compatibility/differences.ts';
import { assertNoMismatches, expectedOf, mismatches } from '../compatibility/guard.ts';
import { ROOT, textOf } from '../docs/pages.ts';
import { missingHistory, RELEASES, releasedPaths, releasedText } from './history.ts';
import { type FileResult, runFiles, skipTest, treeOf } from './release-tree.ts';

const { ONLY = '', SECONDS = ONLY === '' ? 45 : 600 } = process.env;
/** The time limit for rerunning failed files; long enough for all of them. */
const RERUN_SECONDS = 600;
/** Expensive tests of resource limits, which check no compatibility. */
const LIMIT_TESTS = /\/(?:endpoints-bytes|largest|memory|package|slow-link)\.test\.ts$/;

function shuffled<Item>(items: readonly Item[]): Item[] {
  const keyed = items.map((item) => [Math.random(), item] as const);
  return keyed.sort(([a], [b]) => a - b).map(([, item]) => item);
}

/** Whether today's suite has the same file, and so already runs these tests against today's nodes. */
function isUnchanged(release: string, file: string): boolean {
  return existsSync(ROOT + file) && textOf(file) === releasedText(release, file);
}

describe('the tests of', { skip: missingHistory }, () => {
  for (const release of missingHistory ? [] : RELEASES) {
    it(`${release} pass`, async (t) => {
      const tests = releasedPaths(release, '.test.ts');
      const testsIn = (folder: string) => tests.filter((file) => dirname(file) === folder);
      const processTests = testsIn('test/processes').filter((file) => {
        return ONLY !== '' || !isUnchanged(release, file);
      });
      const all = [...testsIn('test/client'), ...shuffled(processTests)];
      const files = all.filter((file) => {
        return new RegExp(ONLY).test(`${release}:${file}`) && !LIMIT_TESTS.test(file);
      });
      if (files.length === 0) return;
      const tree = await treeOf(t, release);
      for (const { check, what, how } of expectedOf(release)) {
        if (how === HANGS) skipTest(tree, check, what.split(' > ').at(-1) as string);
      }
      const mismatchesIn = ({ file, failures }: FileResult) => {
        const broken = failures.map(({ name, reason, stderr }) => {
          return { what: name, how: reason, detail: stderr };
        });
        return mismatches(release, file as Check, broken);
      };
      const results = await runFiles(tree, files, Number(SECONDS));
      t.diagnostic(`${results.length} of ${files.length} files of ${release}`);
      // Rerun failed files once, because timeouts can fail on a busy machine.
      const failedFiles = results
        .filter((one) => mismatchesIn(one).length > 0)
        .map(({ file }) => file);
      const rerunResults =
        failedFiles.length === 0 ? [] : await runFiles(tree, failedFiles, RERUN_SECONDS);
      assertNoMismatches(rerunResults.flatMap(mismatchesIn));
    });
  }
});
