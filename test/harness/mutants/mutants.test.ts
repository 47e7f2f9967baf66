import assert from 'node:assert/strict';
import { it } from 'node:test';
import { validateMutant } from '../../../harness/mutants/mutant.ts';
import { MUTANTS } from '../../../harness/mutants/mutants.ts';
import { readSeeds } from '../../../harness/mutants/recorded-seeds.ts';
import { applyEdits } from '../../../harness/sdk/postgres/outbox-history/edits.ts';
import { BUGS } from '../../../harness/sdk/postgres/outbox-history/planted-bugs.ts';
import { INVARIANTS, type InvariantId } from '../../../harness/simulator/checks/invariant-ids.ts';

const SIMULATED = MUTANTS.filter(({ test }) => test === undefined);

it('every mutant matches the source exactly once and has a unique name', () => {
  assert.deepEqual(
    MUTANTS.map(validateMutant).filter((problem) => problem !== null),
    [],
  );
  assert.equal(new Set(MUTANTS.map(({ name }) => name)).size, MUTANTS.length);
});

it('every planted bug of the outbox history matches the source exactly once', () => {
  for (const { name, edits } of Object.values(BUGS).flat())
    assert.doesNotThrow(() => applyEdits(edits), name);
});

it('every mutant has either a test or a recorded seed', () => {
  assert.deepEqual(Object.keys(readSeeds()).sort(), SIMULATED.map(({ name }) => name).sort());
});

it('every invariant is expected of a mutant that runs in the simulator', () => {
  const expected = new Set(SIMULATED.flatMap(({ breaks }) => breaks));
  const ids = Object.keys(INVARIANTS) as InvariantId[];
  assert.deepEqual(
    ids.filter((id) => !expected.has(id)),
    [],
  );
});
