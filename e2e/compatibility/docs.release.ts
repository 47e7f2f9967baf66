/**
 * Every example in the docs of the newest release still works, and prints the documented output.
 * With `ALL_RELEASES=1`, those of all releases run.
 */
import { describe, it, type TestContext } from 'node:test';
import { examplesOf } from '../../harness/manual/examples.ts';
import { isRunnable, runPage } from '../../harness/manual/page-runner.ts';
import { PAGES, textOf } from '../../harness/manual/pages.ts';
import type { Check } from '../../harness/releases/differences.ts';
import {
  isAllReleases,
  missingHistory,
  NEWEST,
  RELEASES,
  type Release,
  releasedPaths,
  releasedText,
} from '../../harness/releases/history.ts';
import { assertCompatible, reportFlaky } from './guard.ts';

/** Fields that programs cannot rely on: ids, which differ in each run, and free text. */
const LOOSE = /("(?:bootId|requestId|reason|detail)":)"[^"]*"/g;
/** A JSON response, which may have more fields in later versions. */
const JSON_RESPONSE = /^(?: {4})?\{"\w+":.*$/gm;

/** Replaces the parts of a page's output that may differ with the wildcard `...`. */
const withWildcards = (text: string) =>
  text.replaceAll(LOOSE, '$1"..."').replaceAll(JSON_RESPONSE, (response) =>
    response
      // Either secondary may acknowledge first.
      .replace(/"s1"\],"pending":\["s2"\]/, '...],"pending":[...]')
      .replaceAll(/(?=,"\w+":|\})/g, '...'),
  );

/** The runnable examples of a page, without their line numbers. */
function fingerprint(text: string): string {
  const examples = examplesOf(text).filter(isRunnable);
  return JSON.stringify(examples.map(({ line: _, ...example }) => example));
}

/** The examples that need no further run. `e2e/manual/commands.slow.ts` runs the current ones. */
const covered = new Set(['', ...PAGES.map(textOf)].map(fingerprint));

function uncoveredPages(release: Release): string[] {
  return releasedPaths(release, '.md').filter((page) => {
    const examples = fingerprint(releasedText(release, page));
    return !covered.has(examples) && covered.add(examples);
  });
}

function checkPage(t: TestContext, release: Release, page: string): Promise<void> {
  // One page shows the current time with the year of its release.
  const text = releasedText(release, page).replaceAll(
    '"2026-..."',
    `"${new Date().getUTCFullYear()}-..."`,
  );
  return runPage(t, withWildcards(text), 'sh', async (example, type) => {
    const broken = await type().then(
      () => [],
      ({ message }) => [{ what: 'the example', how: message }],
    );
    assertCompatible(release, `${page}: ${example.text}` as Check, broken);
  });
}

describe('the examples of', { skip: missingHistory }, () => {
  for (const release of isAllReleases ? RELEASES : [NEWEST]) {
    // Each page starts a cluster. More at once would starve the other test files.
    it(`${release} work`, { concurrency: 3 }, async (t) => {
      const failures = new Map<string, string>();
      const firstRuns = uncoveredPages(release).map((page) =>
        t.test(page, async (t) => {
          await checkPage(t, release, page).catch(({ message }) => failures.set(page, message));
        }),
      );
      await Promise.all(firstRuns);
      for (const [page, failure] of failures) {
        await t.test(`${page}, rerun alone`, async (t) => {
          await checkPage(t, release, page);
          reportFlaky(t, release, page, failure);
        });
      }
    });
  }
});
