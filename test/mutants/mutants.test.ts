import assert from 'node:assert/strict';
import { it } from 'node:test';
import { validateMutant } from './mutant.ts';
import { MUTANTS } from './mutants.ts';

it('every mutant matches the source exactly once and has a unique name', () => {
  assert.deepEqual(
    MUTANTS.map(validateMutant).filter((problem) => problem !== null),
    [],
  );
  assert.equal(new Set(MUTANTS.map(({ name }) => name)).size, MUTANTS.length);
});
