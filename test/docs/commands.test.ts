/**
 * Every example of the documentation runs as pasted, and prints what the page says. What cannot be typed in a test is listed
 * in `typed-page.ts` with the reason.
 */
import { describe, it } from 'node:test';
import { DEADLINE_MS } from '../support/wait.ts';
import { examplesOf } from './examples.ts';
import { PAGES, textOf } from './pages.ts';
import { isTyped, typePage } from './typed-page.ts';
import type { ShellName } from './typed-shell.ts';

/** The most particular shell has the page that most people paste from. */
const SHELLS: Readonly<Record<string, ShellName>> = {
  'README.md': 'zsh',
  'docs/tutorial.md': 'zsh',
  'docs/protocol.md': 'bash',
};

describe('the examples of', { concurrency: true }, () => {
  for (const page of PAGES) {
    const text = textOf(page);
    if (!examplesOf(text).some(isTyped)) continue;
    it(`${page} run as pasted`, { timeout: 30 * DEADLINE_MS }, async (t) => {
      await typePage(t, text, SHELLS[page] ?? 'sh', ({ line }, type) =>
        t.test(`line ${line}`, type),
      );
    });
  }
});
