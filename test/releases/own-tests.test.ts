/**
 * What the tests of a release expect of nodes, of the command and of the client holds of today's. Those of the client are always
 * played, and of the others as many as there is time for, drawn anew in each run.
 *
 *     ONLY=test/processes/api npm test -- test/releases/own-tests.test.ts
 */

import { dirname } from 'node:path';
import { describe, it } from 'node:test';
import { assertKept, isMeant } from '../promises/differences.ts';
import { missing, RELEASES, releasedPaths } from '../support/old-release.ts';
import { type Played, play, treeOf } from './release-tree.ts';

const { ONLY = '', SECONDS = ONLY === '' ? 45 : 600 } = process.env;
/** Enough for all that were run before. */
const AGAIN_SECONDS = 600;
/** What takes much memory or time, and tells of limits rather than of promises. */
const OF_LIMITS = /\/(?:endpoints-bytes|largest|memory|package|slow-link)\.test\.ts$/;

function shuffled<Item>(items: readonly Item[]): Item[] {
  const drawn = items.map((item) => [Math.random(), item] as const);
  return drawn.sort(([a], [b]) => a - b).map(([, item]) => item);
}

describe('the tests of', { skip: missing }, () => {
  for (const release of missing ? [] : RELEASES) {
    it(`${release} pass`, async (t) => {
      const tree = await treeOf(t, release);
      const tests = releasedPaths(release, '.test.ts');
      const testsIn = (folder: string) => tests.filter((file) => dirname(file) === folder);
      const nameOf = (file: string) => `${release}: ${file}`;
      const all = [...testsIn('test/client'), ...shuffled(testsIn('test/processes'))];
      const files = all.filter((file) => {
        return file.includes(ONLY) && !OF_LIMITS.test(file) && !isMeant(nameOf(file));
      });
      const brokenIn = (played: readonly Played[]) =>
        played.flatMap(({ file, failures }) =>
          failures.map(({ name, reason }) => ({
            file,
            what: `${nameOf(file)}: ${name}`,
            how: reason,
          })),
        );
      const played = await play(tree, files, Number(SECONDS));
      t.diagnostic(`${played.length} of ${files.length} files of ${release}`);
      // A busy machine fails what waits.
      const doubtful = brokenIn(played).filter(({ what }) => !isMeant(what));
      const again = new Set(doubtful.map(({ file }) => file));
      const broken = again.size === 0 ? [] : brokenIn(await play(tree, [...again], AGAIN_SECONDS));
      assertKept(release, broken);
    });
  }
});
