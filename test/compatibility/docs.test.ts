/** Every example in the docs of a release still works, and prints the documented output. */
import { describe, it } from 'node:test';
import { examplesOf } from '../docs/examples.ts';
import { isRunnable, runPage } from '../docs/page-runner.ts';
import { PAGES, textOf } from '../docs/pages.ts';
import { missingHistory, RELEASES, releasedPaths, releasedText } from '../releases/history.ts';
import type { Check } from './differences.ts';
import { assertCompatible } from './guard.ts';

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

/** Pages that have already been run. `test/docs/commands.test.ts` runs the current ones. */
const alreadyRun = new Set(PAGES.map(textOf));

// Each page starts a cluster from the sources. More at once would starve the other test files.
describe('the examples of', { concurrency: 3, skip: missingHistory }, () => {
  for (const release of missingHistory ? [] : RELEASES) {
    for (const page of releasedPaths(release, '.md')) {
      const text = releasedText(release, page);
      if (alreadyRun.has(text) || !examplesOf(text).some(isRunnable)) continue;
      alreadyRun.add(text);
      it(`${page} of ${release} work`, async (t) => {
        const attempt = () =>
          runPage(t, withWildcards(text), 'sh', async (example, type) => {
            const broken = await type().then(
              () => [],
              ({ message }) => [{ what: 'the example', how: message }],
            );
            assertCompatible(release, `${page}: ${example.text}` as Check, broken);
          });
        // Some examples show a state that lasts five seconds, which a busy machine can miss.
        await attempt().catch(attempt);
      });
    }
  }
});
