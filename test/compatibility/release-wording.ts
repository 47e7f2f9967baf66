/** Finds the phrases in which the product's output differs between a release and today. */
import { execFileSync } from 'node:child_process';
import { ROOT } from '../docs/pages.ts';
import { type PhraseChanges, phraseChanges } from './wording.ts';

/** The code that prints text: nodes, the command, both clients, and the scripts behind `make`. */
const SOURCES = ['src/*.ts', 'examples/*.py', 'deploy/*.sh', 'deploy/*.mjs', 'deploy/*.ts'];

/** Phrases that were reworded in one message, but that another message still contains. */
const REWORDED_IN_PART = ['not yet'];

function sourceCode(where: string): string {
  const args = ['grep', '-h', '-e', '.', where, '--', ...SOURCES];
  return execFileSync('git', args, { cwd: ROOT, encoding: 'utf8', maxBuffer: 2 ** 28 });
}

export function phraseChangesSince(release: string): PhraseChanges {
  const { removed, added } = phraseChanges(sourceCode(release), sourceCode('--untracked'));
  return { removed: [...removed, ...REWORDED_IN_PART], added };
}
