/** The pages and headings that the product's messages and comments name exist in the manual. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { anchorsOf, ROOT, textOf } from '../../harness/manual/pages.ts';
import { BASELINE, missingHistory } from '../../harness/releases/history.ts';

/** A message may name a section by its heading instead of its anchor. */
const QUOTED_HEADING = /"([^"\n]+)" in (docs\/[\w/-]+\.md)/g;
const COMMENT = /^\s*(\/?\*|\/\/|#)/;

/** The lines of the product that name a page, in the working tree or at these commits. */
function findLinesWithLinks(...commits: string[]): string[] {
  const paths = ['src', 'python', 'openapi.yaml', 'deploy/*.sh', 'deploy/*.json'];
  const args = ['grep', '-ahE', 'docs/.*\\.md', ...commits, '--', ...paths];
  return execFileSync('git', args, { cwd: ROOT, encoding: 'utf8', maxBuffer: 2 ** 28 }).split('\n');
}

function assertPagesExist(lines: string[]): void {
  const links = [...lines.join('\n').matchAll(/(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)];
  assert(links.length > 0);
  for (const [link, page = '', anchor] of links) {
    assert(existsSync(join(ROOT, page)), link);
    assert(anchor === undefined || anchorsOf(page).includes(anchor), link);
  }
  for (const [mention, heading, page = ''] of lines.join('\n').matchAll(QUOTED_HEADING))
    assert(textOf(page).includes(`# ${heading}\n`), mention);
}

describe('the documentation', () => {
  it('has each page and heading that the sources name', { skip: missingHistory }, () => {
    assertPagesExist(findLinesWithLinks());
  });

  it('has each page and heading that a message of the baseline names', {
    skip: missingHistory,
  }, () => {
    assertPagesExist(findLinesWithLinks(BASELINE).filter((line) => !COMMENT.test(line)));
  });
});
