/** Every example of the pages of a release works today, and prints what that page says. */
import { describe, it } from 'node:test';
import { examplesOf } from '../docs/examples.ts';
import { PAGES, textOf } from '../docs/pages.ts';
import { isTyped, typePage } from '../docs/typed-page.ts';
import { missing, RELEASES, releasedPaths, releasedText } from '../support/old-release.ts';
import type { Check } from './differences.ts';
import { assertKept } from './guard.ts';

/** What programs do not rely on: ids, which differ in each run, and sentences, which are for people. */
const LOOSE = /("(?:bootId|requestId|reason|detail)":)"[^"]*"/g;
/** An answer, in which later versions may have more fields. */
const ANSWER = /^(?: {4})?\{"\w+":.*$/gm;

/** The text of a page, with `...` where its readers know that something else may stand. */
const asRead = (text: string) =>
  text.replaceAll(LOOSE, '$1"..."').replaceAll(ANSWER, (answer) =>
    answer
      // Of two secondaries either may be the first.
      .replace(/"s1"\],"pending":\["s2"\]/, '...],"pending":[...]')
      .replaceAll(/(?=,"\w+":|\})/g, '...'),
  );

/** Pages that are typed already, the first of them by `test/docs/commands.test.ts`. */
const typed = new Set(PAGES.map(textOf));

describe('the examples of', { concurrency: true, skip: missing }, () => {
  for (const release of missing ? [] : RELEASES) {
    for (const page of releasedPaths(release, '.md')) {
      const text = releasedText(release, page);
      if (typed.has(text) || !examplesOf(text).some(isTyped)) continue;
      typed.add(text);
      it(`${page} of ${release} work`, async (t) => {
        const attempt = () =>
          typePage(t, asRead(text), 'sh', async (example, type) => {
            const broken = await type().then(
              () => [],
              ({ message }) => [{ what: 'the example', how: message }],
            );
            assertKept(release, `${page}: ${example.text}` as Check, broken);
          });
        // Some pages show what is so for five seconds, which a busy machine can miss.
        await attempt().catch(attempt);
      });
    }
  }
});
