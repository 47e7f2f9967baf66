/** Helpers that read the documentation's Markdown pages. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const ROOT = join(import.meta.dirname, '../../');

export const PAGES = [
  ...['README.md', 'CONTRIBUTING.md', 'SECURITY.md', 'bench/README.md', 'examples/README.md'],
  'test/README.md',
  ...readdirSync(`${ROOT}docs`, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`),
];

/** Reads a file by its path in the repository. */
export const textOf = (path: string) => readFileSync(ROOT + path, 'utf8');

/** The anchors of a page's headings, as GitHub generates them. */
export function anchorsOf(page: string): string[] {
  const text = textOf(page).replace(/^```[\s\S]*?^```/gm, '');
  return [...text.matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-'),
  );
}

/** The first heading that starts with this text, and the text up to the next heading of any level. */
export function readSection(page: string, heading: string): string {
  const sections = textOf(page).split(/^#+ /m);
  const section = sections.find((text) => text.startsWith(heading));
  return section ?? assert.fail(`${page} has no heading ${heading}`);
}

/** The cells of the table under a level-2 heading, without the header row. */
export function rowsUnder(page: string, heading: string): string[][] {
  const [, section = ''] = textOf(page).split(`\n## ${heading}\n`);
  const [upToNext = ''] = section.split('\n## ');
  const lines = upToNext.split('\n').filter((line) => line.startsWith('|'));
  const cells = lines.map((line) => line.split('|').slice(1, -1));
  return cells.slice(2).map((row) => row.map((cell) => cell.trim()));
}
