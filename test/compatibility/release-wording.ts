/** Finds the phrases in which the product's output differs between a release and today. */
import { execFileSync } from 'node:child_process';
import { ROOT } from '../docs/pages.ts';
import { type PhraseChanges, phraseChanges } from './wording.ts';

/** The code that prints text: nodes, the command, both clients, and the scripts behind `make`. */
const SOURCES = ['src/*.ts', 'examples/*.py', 'deploy/*.sh', 'deploy/*.mjs', 'deploy/*.ts'];

function sourceCode(where: string): string {
  const args = ['grep', '-h', '-e', '.', where, '--', ...SOURCES];
  return execFileSync('git', args, { cwd: ROOT, encoding: 'utf8', maxBuffer: 2 ** 28 });
}

export function phraseChangesSince(release: string): PhraseChanges {
  return phraseChanges(sourceCode(release), sourceCode('--untracked'));
}
