/** Checks the reading path against the sources, and against the tutorial's table of requirements. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { describe, it } from 'node:test';
import { anchorsOf, ROOT, rowsUnder, textOf } from './pages.ts';

const PAGE = 'docs/internals/reading-path.md';
/** A function in the reading path. Captures `name` or `Class.name`, and its file. */
const SOURCE_LINK = /\[`([\w.#]+)`\]\(\.\.\/\.\.\/src\/lib\/([^)]+)\)/g;
/** A function in the tutorial's table. Also captures the anchor of its section in the reading path. */
const TABLE_LINK = /\[`([\w.#]+)` in `([^`]+)`\]\(internals\/reading-path\.md#([^)]+)\)/g;
const EXCERPT = /^```ts\n([\s\S]*?)^```$/gm;
const OMISSION = /^\/\/ \.\.\.\n/m;

const removeIndentation = (code: string) => code.replace(/^ +/gm, '');

/** The source of an exported function or of a method, up to its closing brace. */
function readFunction(name: string, file: string): string {
  const [owner, method] = name.split('.');
  const pattern = method
    ? `^export class ${owner}\\b.*\\n(?:(?!\\}).*\\n)*?(  (?:get |async )?${method}\\([^]*?^  \\}$)`
    : `^(export function ${name}\\([^]*?^\\}$)`;
  const [, source] = new RegExp(pattern, 'm').exec(textOf(`src/lib/${file}`)) ?? [];
  return source ?? assert.fail(`${file} does not define ${name}`);
}

describe(PAGE, () => {
  const page = textOf(PAGE);
  const links = [...page.matchAll(SOURCE_LINK)];
  const excerpts = [...page.matchAll(EXCERPT)];
  assert(excerpts.length > 0);

  for (const { 1: excerpt = '', index } of excerpts) {
    // An excerpt is from the function that was linked last.
    const [, name = '', file = ''] = links.findLast((link) => link.index < index) ?? [];
    it(`quotes whole lines of ${name}, in order, and marks each omission between them`, () => {
      let rest = removeIndentation(readFunction(name, file));
      for (const lines of removeIndentation(excerpt).split(OMISSION)) {
        const at = rest.indexOf(`\n${lines}`);
        assert(at >= 0, `${name} in ${file} does not continue with:\n${lines}`);
        rest = rest.slice(at + lines.length);
      }
    });
  }

  it('links each function to the file that defines it', () => {
    for (const [, name = '', file = ''] of links) assert(readFunction(name, file));
  });

  it('has the same functions as the table of requirements, in the sections that the table links to', () => {
    const anchors = anchorsOf(PAGE);
    const sections = page.split(/^#+ /m).slice(1);
    const inPath = sections.flatMap((section, at) =>
      [...section.matchAll(SOURCE_LINK)].map(([, name, file]) => `${name} ${file} ${anchors[at]}`),
    );
    const inTable = rowsUnder('docs/tutorial.md', 'Course requirements').flatMap(
      ([, , , cell = '']) => cell.replace(TABLE_LINK, '$1 $2 $3').split(', '),
    );
    assert.deepEqual(new Set(inTable), new Set(inPath));
  });
});

for (const entryPoint of ['src/master.ts', 'src/secondary.ts']) {
  it(`${entryPoint} points to existing files of the core`, () => {
    const files = [...textOf(entryPoint).matchAll(/^ \* - `(.+?)`/gm)];
    assert(files.length > 0);
    for (const [, file] of files) assert(existsSync(`${ROOT}src/lib/core/${file}`), file);
  });
}
