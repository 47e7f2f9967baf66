/** Shows that the invariants which no row of `checks.ts` breaks can fail. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Model } from '../../../harness/model/checker/model.ts';
import { search } from '../../../harness/model/checker/search.ts';
import { createMembershipModel } from '../../../harness/model/membership/model.ts';
import { DEFAULTS } from '../../../harness/model/recovery/config.ts';
import { createInitialState } from '../../../harness/model/recovery/init.ts';
import { createRecoveryModel } from '../../../harness/model/recovery/model.ts';
import { append, receiveFrame } from '../../../harness/model/recovery/replication.ts';
import type { Node } from '../../../harness/model/recovery/state.ts';

const STATES_MAX = 200_000;

/** The search continues after a step that violates another invariant, which usually fails first. */
function assertBreaks(model: Model, invariant: string): void {
  const takeStepViolation = () => {
    const violation = model.takeStepViolation();
    return violation?.invariant === invariant ? violation : null;
  };
  const result = search({ ...model, takeStepViolation }, STATES_MAX);
  assert.ok(result.verdict === 'breaks', result.verdict);
  assert.equal(result.violation.invariant, invariant);
}

describe('the invariants of the models', () => {
  it('StateMachineSafety fails if a master takes over with any majority', () => {
    assertBreaks(createRecoveryModel({ requiresCompleteness: false }), 'StateMachineSafety');
  });

  it('LinearizableReads fails if a change does not wait for the current list', () => {
    assertBreaks(createMembershipModel({ changeWaitsForList: false }), 'LinearizableReads');
  });

  it("LogMatching fails if a secondary has another entry under the master's marker", () => {
    const state = createInitialState(DEFAULTS);
    const [master, secondary] = state.members as readonly [Node, Node];
    append(state, master);
    secondary.log.append(master.log.entryAt(1) + 1);
    receiveFrame(state, master.ballot, secondary, 1);
    assert.equal(state.takeViolation()?.invariant, 'LogMatching');
  });
});
