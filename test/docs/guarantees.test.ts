/**
 * Checks that every documented guarantee names a test that exists and that CI runs. Likewise, each
 * guarantee of a feature and each invariant of the simulator has a planted bug, and `make mutants`
 * shows that it finds that bug.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FEATURE_GUARANTEES, GUARANTEES, parseProof } from '../../harness/guarantees.ts';
import { anchorsOf, textOf } from '../../harness/manual/pages.ts';
import { MUTANTS } from '../../harness/mutants/mutants.ts';
import { selectFiles } from '../../harness/runner/selection.ts';
import { INVARIANTS, type InvariantId } from '../../harness/simulator/checks/invariant-ids.ts';

const PAGE = 'docs/guarantees.md';
/** The sections of that page that promise nothing, or only link to other pages. */
const WITHOUT_GUARANTEES = ['guarantees', 'other-features', 'what-is-not-promised'];
/** Matches a call that defines a test, and captures the test's name. */
const TEST_CALL =
  /^ *(?:it|browserTest|defineCase|describeScenarios|test)\(\s*(['"`])((?:(?!\1).)*)\1/gm;
/** A template placeholder in a test name. */
const VARIABLE = /\$\{[^}]*\}/;

/** Whether the name in a test's source, which may contain placeholders, can expand to `name`. */
function isNamed(source: string, name: string): boolean {
  const parts = source.split(VARIABLE).map(RegExp.escape);
  return new RegExp(`^${parts.join('.+')}$`).test(name);
}

describe('the guarantees', () => {
  it('belong to existing sections, and every section of docs/guarantees.md has some', () => {
    for (const section of Object.keys(GUARANTEES)) {
      const [page = '', anchor = ''] = section.split('#');
      assert(anchorsOf(page).includes(anchor), `${section} does not exist`);
    }
    for (const anchor of anchorsOf(PAGE).filter((name) => !WITHOUT_GUARANTEES.includes(name))) {
      assert(`${PAGE}#${anchor}` in GUARANTEES, `${anchor} has no tested guarantee`);
    }
  });

  it('each name exactly one test, in a file that CI runs', () => {
    const filesInCi = (['--quick', '--gate', '--simulations'] as const).flatMap(selectFiles);
    for (const proof of Object.values(GUARANTEES).flatMap((section) => Object.values(section))) {
      const [file, name] = parseProof(proof);
      assert(filesInCi.includes(file), `CI does not run ${proof}`);
      const names = [...textOf(file).matchAll(TEST_CALL)].map(([, , found = '']) => found);
      assert.equal(names.filter((found) => isNamed(found, name)).length, 1, proof);
    }
  });
});

describe('the guarantees of features', () => {
  const names = Object.values(FEATURE_GUARANTEES).flatMap(Object.keys);

  it('have unique names', () => {
    assert.deepEqual(names, [...new Set(names)]);
  });

  it('each have a planted bug', () => {
    const withoutBug = names.filter((name) => !MUTANTS.some(({ guarantee }) => guarantee === name));
    assert.deepEqual(withoutBug, []);
  });
});

describe('the invariants of the simulator', () => {
  it('each have a planted bug', () => {
    const ids = Object.keys(INVARIANTS) as InvariantId[];
    const withoutBug = ids.filter((id) => !MUTANTS.some(({ breaks }) => breaks.includes(id)));
    assert.deepEqual(withoutBug, []);
  });
});
