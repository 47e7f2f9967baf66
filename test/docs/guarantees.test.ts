/**
 * Checks that every documented guarantee is tested: `test/guarantees.ts` names a test that
 * `npm test` runs and that asserts something. Likewise, the simulator asserts each of its
 * invariants, and a planted bug violates each (verified by `make mutants`).
 */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { describe, it } from 'node:test';
import { GUARANTEES } from '../guarantees.ts';
import { MUTANTS } from '../mutants/mutants.ts';
import { INVARIANTS, type InvariantId } from '../simulator/checks/invariant-ids.ts';
import { anchorsOf, textOf } from './pages.ts';

const PAGE = 'docs/guarantees.md';
const SIMULATOR = new URL('../simulator/', import.meta.url);
/** Matches a call that defines a test, and captures the test's name. */
const TEST_CALL = /^ *(?:it|browserTest|test)\(\s*(['"`])((?:(?!\1).)*)\1/gm;
/** A template placeholder in a test name. */
const VARIABLE = /\$\{[^}]*\}/;
/** Code that can fail a test: an assertion, or a wait with a deadline. */
const CAN_FAIL = /\bassert\b|\bwaitFor\(|\buntil\w*\(|\.waitFor\(/;
const SKIPPED = /\.(?:skip|todo)\(|\b(?:skip|todo): *(?:true|['"`])/;

/** Whether the name in a test's source, which may contain placeholders, can expand to `name`. */
function isNamed(source: string, name: string): boolean {
  const parts = source.split(VARIABLE).map((part) => part.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'));
  return new RegExp(`^${parts.join('.+')}$`).test(name);
}

/** The source of each test with this name, up to the next test in the file. */
function testsNamed(source: string, name: string): string[] {
  const calls = [...source.matchAll(TEST_CALL)];
  return calls.flatMap(({ 2: found = '', index }, i) =>
    isNamed(found, name) ? [source.slice(index, calls[i + 1]?.index)] : [],
  );
}

describe('the guarantees', () => {
  const proofs = Object.values(GUARANTEES).flatMap((section) => Object.entries(section));

  it('belong to existing sections, and every section of docs/guarantees.md has some', () => {
    for (const section of Object.keys(GUARANTEES)) {
      const [page = '', anchor = ''] = section.split('#');
      assert(anchorsOf(page).includes(anchor), `${section} does not exist`);
    }
    const guaranteeSections = anchorsOf(PAGE).slice(1, -1);
    assert.equal(anchorsOf(PAGE).at(-1), 'what-is-not-promised');
    for (const anchor of guaranteeSections)
      assert(`${PAGE}#${anchor}` in GUARANTEES, `${anchor} has no tested guarantee`);
  });

  it('name test files that `npm test` runs', () => {
    assert(proofs.length > 50, `${proofs.length} guarantees`);
    const command: string = JSON.parse(textOf('package.json')).scripts.test;
    assert.match(command, / test\/runner\/run\.mjs$/);
    assert.match(textOf('test/runner/run.mjs'), /readdirSync\('test', .*endsWith\('\.test\.ts'\)/s);
    for (const [, test] of proofs) assert.match(test, /^test\/[^:]+\.test\.ts: ./);
  });

  for (const [guarantee, test] of proofs) {
    it(`have a test that runs and can fail: ${guarantee}`, () => {
      const [, file = '', name = ''] = /^([^:]+): (.+)$/.exec(test) ?? [];
      const source = textOf(file);
      const [found = '', ...others] = testsNamed(source, name);
      assert(
        found !== '' && others.length === 0,
        `${file} must have exactly one test named '${name}'`,
      );
      assert.match(found, CAN_FAIL);
      assert.doesNotMatch(source.replace(/\bt\.skip\(/g, ''), /\b(?:describe|it)\.(?:skip|todo)\(/);
      assert.doesNotMatch(found, SKIPPED);
    });
  }
});

describe('the invariants of the simulator', () => {
  const files = readdirSync(SIMULATOR, { recursive: true, encoding: 'utf8' }).filter(
    (file) => file.endsWith('.ts') && !file.startsWith('invariant-ids'),
  );
  const simulator = files.map((file) => textOf(`test/simulator/${file}`)).join('\n');
  for (const id of Object.keys(INVARIANTS) as InvariantId[]) {
    it(`are asserted, and violated by a planted bug: ${id}`, () => {
      assert.match(simulator, new RegExp(`\\bmust(?:Equal)?\\(\\s*'${id}',`));
      assert(
        MUTANTS.some(({ breaks }) => breaks.includes(id)),
        'no planted bug violates this invariant',
      );
    });
  }
});
