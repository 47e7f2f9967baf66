/** Every example in the baseline's manual still works, and prints the documented output. */
import { it, type TestContext } from 'node:test';
import { examplesOf } from '../../harness/manual/examples.ts';
import { isRunnableHere, runPage } from '../../harness/manual/page-runner.ts';
import { PAGES, textOf } from '../../harness/manual/pages.ts';
import type { Check } from '../../harness/releases/differences.ts';
import {
  BASELINE,
  missingHistory,
  releasedPaths,
  releasedText,
} from '../../harness/releases/history.ts';
import { assertCompatible } from './guard.ts';

/** The commands for working on this repository are not public. */
const FOR_CONTRIBUTORS = /^(?:CONTRIBUTING\.md|test\/|harness\/|bench\/)/;
/** Its tables name commands that have stopped working, and are no examples. */
const CHANGELOG = 'CHANGELOG.md';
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
  const examples = examplesOf(text).filter(isRunnableHere);
  return JSON.stringify(examples.map(({ line: _, ...example }) => example));
}

/** The pages whose examples have changed. `e2e/manual/commands.release.ts` runs the current ones. */
function listChangedPages(): string[] {
  const current = new Set(['', ...PAGES.map(textOf)].map(fingerprint));
  return releasedPaths(BASELINE, '.md').filter(
    (page) =>
      page !== CHANGELOG &&
      !FOR_CONTRIBUTORS.test(page) &&
      !current.has(fingerprint(releasedText(BASELINE, page))),
  );
}

function checkPage(t: TestContext, page: string): Promise<void> {
  return runPage(t, withWildcards(releasedText(BASELINE, page)), 'sh', async (example, type) => {
    const broken = await type().then(
      () => [],
      ({ message }) => [{ what: 'the example', how: message }],
    );
    assertCompatible(`${page}: ${example.text}` as Check, broken);
  });
}

// Each page starts a cluster. More at once would starve the other test files.
it("the baseline's examples work", { skip: missingHistory, concurrency: 3 }, async (t) => {
  await Promise.all(listChangedPages().map((page) => t.test(page, (t) => checkPage(t, page))));
});
