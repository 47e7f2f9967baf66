/**
 * Runs every example in the documentation as written, and checks the output that the page shows.
 * `page-runner.ts` lists the examples that a test cannot run, with the reasons.
 */

import { describe, it } from 'node:test';
import { examplesOf } from '../../harness/manual/examples.ts';
import type { ShellName } from '../../harness/manual/interactive-shell.ts';
import { isRunnableHere, runPage } from '../../harness/manual/page-runner.ts';
import { PAGES, textOf } from '../../harness/manual/pages.ts';
import { isInDepth } from '../../harness/support/depth.ts';
import { DEADLINE_MS } from '../../harness/support/wait.ts';

/**
 * The pages that users paste from most run in zsh, which is the strictest shell about pasted text.
 */
const SHELLS: Readonly<Record<string, ShellName>> = {
  'README.md': 'zsh',
  'docs/tutorial.md': 'zsh',
  'docs/reference/http-api.md': 'bash',
};

/** The other pages run only in depth. */
const GATE_PAGES = ['README.md', 'docs/tutorial.md'];

// Each page starts a cluster from the sources. More at once would starve the other test files.
describe('the examples of', { concurrency: 3 }, () => {
  for (const page of isInDepth ? PAGES : GATE_PAGES) {
    const text = textOf(page);
    if (!examplesOf(text).some(isRunnableHere)) continue;
    it(`${page} run as pasted`, { timeout: 30 * DEADLINE_MS }, async (t) => {
      await runPage(t, text, SHELLS[page] ?? 'sh', ({ line }, type) =>
        t.test(`line ${line}`, type),
      );
    });
  }
});
