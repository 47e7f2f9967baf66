/** The parts of the manual that the scenarios follow. */
import assert from 'node:assert/strict';
import { textOf } from '../../../harness/manual/pages.ts';

export const PRODUCTION = 'docs/operate/production.md';
export const BACKUPS = 'docs/operate/backups.md';

function readProse(page: string): string {
  return textOf(page).replaceAll('**', '').replaceAll(/\s+/g, ' ');
}

/** The first inline code of the page that begins with `start`. */
export function findCode(page: string, start: string): string {
  const [, rest] = readProse(page).split(`\`${start}`);
  assert(rest !== undefined, `${page} has no \`${start}`);
  return start + rest.slice(0, rest.indexOf('`'));
}
