/** Checks the reading path against the example, the sources, and the tutorial's table of requirements. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { anchorsOf, ROOT, rowsUnder, textOf } from '../../harness/manual/pages.ts';

const PAGE = 'docs/internals/reading-path.md';
/** A function of the example or the product. Captures `name` or `Class.name`, and its path. */
const FUNCTION_LINK = /\[`([\w.#]+)`\]\(\.\.\/\.\.\/((?:examples\/minimal|src\/lib)\/[^)]+)\)/g;
/** A function of the product. Captures its name, and its file in `src/lib/server/`. */
const SOURCE_LINK = /\[`([\w.#]+)`\]\(\.\.\/\.\.\/src\/lib\/(?:server\/)?([^)]+)\)/g;
/** A function in the tutorial's table. Also captures the anchor of its section in the reading path. */
const TABLE_LINK = /\[`([\w.#]+)` in `([^`]+)`\]\(internals\/reading-path\.md#([^)]+)\)/g;
const EXCERPT = /^```ts\n([\s\S]*?)^```$/gm;
const OMISSION = /^\/\/ \.\.\.\n/m;

const removeIndentation = (code: string) => code.replace(/^ +/gm, '');

/** The source of a top-level function or of a method, up to its closing brace. */
function readFunction(name: string, file: string): string {
  const [owner, method] = name.split('.');
  const pattern = method
    ? `^export class ${owner}\\b.*\\n(?:(?!\\}).*\\n)*?(  (?:get |async )?${method}\\([^]*?^  \\}$)`
    : `^((?:export )?(?:async )?function ${name}\\([^]*?^\\}$)`;
  const [, source] = new RegExp(pattern, 'm').exec(textOf(file)) ?? [];
  return source ?? assert.fail(`${file} does not define ${name}`);
}

describe(PAGE, () => {
  const page = textOf(PAGE);
  const links = [...page.matchAll(FUNCTION_LINK)];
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

  it('starts each numbered section with the example, and then links to the product', () => {
    const sections = page.split(/^## /m).filter((section) => /^\d/.test(section));
    assert(sections.length > 0);
    for (const section of sections) {
      const files = [...section.matchAll(FUNCTION_LINK)].map(([, , file]) => file);
      assert.match(files.join(' '), /^examples\/minimal\/.* src\/lib\//, section.split('\n')[0]);
    }
  });

  it('has the same functions of the product as the table of requirements, in the sections that the table links to', () => {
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

describe('examples/minimal', () => {
  const files = readdirSync(`${ROOT}examples/minimal`).filter((file) => file.endsWith('.ts'));
  const code = files.map((file) => textOf(`examples/minimal/${file}`)).join('');

  it('imports only Node and its own files', () => {
    for (const [, source = ''] of code.matchAll(/ from '(.+)';$/gm))
      assert.match(source, /^(?:node:|\.\/)/);
  });

  it('declares ES modules itself, so that a copy runs inside a CommonJS package', () => {
    assert.equal(JSON.parse(textOf('examples/minimal/package.json')).type, 'module');
  });

  it("builds on the same Node image as the product's Dockerfile", () => {
    const readBase = (file: string) => /^FROM (\S+)/m.exec(textOf(file))?.[1];
    assert.equal(readBase('examples/minimal/Dockerfile'), readBase('Dockerfile'));
  });

  const readServices = () =>
    parse(textOf('examples/minimal/docker-compose.yml'), { merge: true }).services;

  for (const name of ['master', 's1', 's2']) {
    it(`has a service ${name} that starts alone, gets SIGTERM, and is published only on loopback`, () => {
      const { build, command, depends_on, init, ports, environment } = readServices()[name];
      assert.deepEqual([build, depends_on, init], ['.', undefined, true]);
      assert(files.includes(command[1]));
      assert.match(ports.join(), new RegExp(`^127\\.0\\.0\\.1:[^,]+:${environment.PORT}$`));
    });
  }

  it("passes each of the master's settings to its container", () => {
    const settings = textOf('examples/minimal/master.ts').match(/(?<=readSetting\(')\w+/g) ?? [];
    const names = Object.keys(readServices().master.environment);
    assert.deepEqual(new Set(names), new Set([...settings, 'SECONDARIES']));
  });
});

for (const entryPoint of ['src/master.ts', 'src/secondary.ts']) {
  it(`${entryPoint} points to existing files of the core`, () => {
    const files = [...textOf(entryPoint).matchAll(/^ \* - `(.+?)`/gm)];
    assert(files.length > 0);
    for (const [, file] of files) assert(existsSync(`${ROOT}src/lib/server/core/${file}`), file);
  });
}
