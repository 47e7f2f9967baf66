/** Checks that every link in the documentation points to an existing file and heading. */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { describe, it } from 'node:test';
import { anchorsOf, PAGES, ROOT, textOf } from '../../harness/manual/pages.ts';

const ALL = [...PAGES, 'CHANGELOG.md'];
const INDEX = 'docs/README.md';
/** A repository path in a code span. Patterns with `*` or `<...>` do not match. */
const NAMED_FILE = /`((?:src|test|deploy|tools|python|bench|examples)\/[\w./-]+\.\w+)`/g;

const withoutCode = (text: string) =>
  text
    .replace(/^```[\s\S]*?^```/gm, '')
    .replace(/^ {4}.*$/gm, '')
    .replace(/`[^`\n]*`/g, 'code');

/** A page's relative links, as written. */
function linksOf(page: string): string[] {
  const links = [...withoutCode(textOf(page)).matchAll(/(?:\]\(|<img src=")([^)"\s]+)[)"]/g)];
  return links.map(([, link = '']) => link).filter((link) => !/^[a-z]+:/.test(link));
}

describe('the documentation', () => {
  for (const page of ALL) {
    it(`has no broken link in ${page}`, () => {
      for (const link of linksOf(page)) {
        const [path = '', anchor] = link.split('#');
        const target = path === '' ? page : normalize(join(dirname(page), path));
        assert(existsSync(join(ROOT, target)), `${link}: ${target} does not exist`);
        if (anchor === undefined) continue;
        assert(anchorsOf(target).includes(anchor), `${link}: ${target} has no such heading`);
      }
    });

    if (page !== 'CHANGELOG.md') {
      it(`names only existing files in ${page}`, () => {
        for (const [, path = ''] of textOf(page).matchAll(NAMED_FILE)) {
          assert(existsSync(join(ROOT, path)), `${path} does not exist`);
        }
      });
    }
  }

  it('lists every page of the manual in its index', () => {
    const listed = [INDEX, ...linksOf(INDEX).map((link) => join('docs', link))];
    for (const page of PAGES) assert(!page.startsWith('docs/') || listed.includes(page), page);
  });
});
