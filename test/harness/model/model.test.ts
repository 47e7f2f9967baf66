/** Runs the cheapest checks of both models, and tests the checker itself on a counter. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type Check,
  formatExpectation,
  formatResult,
  isAsExpected,
  runCheck,
} from '../../../harness/model/checker/check.ts';
import type { Model } from '../../../harness/model/checker/model.ts';
import { search } from '../../../harness/model/checker/search.ts';
import { formatTrace } from '../../../harness/model/checker/trace.ts';
import { MEMBERSHIP_CHECKS } from '../../../harness/model/membership/checks.ts';
import { RECOVERY_CHECKS } from '../../../harness/model/recovery/checks.ts';
import { isWhole } from '../../../harness/support/depth.ts';

const CHECKS = [...RECOVERY_CHECKS, ...MEMBERSHIP_CHECKS];

/** With their numbers of states, so that an action that is never enabled does not go unnoticed. */
const CHEAPEST: readonly (readonly [name: string, states: number])[] = [
  ['recovery: zombie master, no losses', 12_379],
  ['recovery: elections, 2 nodes, no losses', 7422],
  ['recovery: fixed master that takes over with any majority', 790],
  ['recovery: elections with a quorum of 1 in 3 nodes', 279],
  ['membership: availability when a removed member is wiped at once', 37_033],
  ['membership: every order, 3 members, 1 removal', 71_292],
  ['membership: a change does not wait for the current list', 4600],
  ['membership: a wiped member keeps its voter slot', 949],
  ['membership: bootstrap in which a promise does not store the list', 1295],
];
const SAMPLE_STATES_MAX = 10_000;

function findCheck(name: string): Check {
  return CHECKS.find((check) => check.name === name) ?? assert.fail(`no check is named '${name}'`);
}

/** A counter that goes from 0 to `last` in steps of 1 or 2, and must not be `forbidden`. */
function createCounter(last: number, forbidden = -1): Model {
  const words = new Int32Array(1);
  const add = (amount: number) => {
    const sum = (words[0] as number) + amount;
    if (sum > last) return null;
    words[0] = sum;
    return () => `add ${amount}`;
  };
  return {
    words,
    nodes: [],
    next: (emit) => {
      emit(add(1));
      emit(add(2));
    },
    takeStepViolation: () => null,
    checkState: () => (words[0] === forbidden ? { invariant: 'Allowed', detail: 'too far' } : null),
    applyConstraint: () => true,
    canonicalize: () => [],
    format: () => String(words[0]),
  };
}

describe('the models', () => {
  for (const [name, states] of CHEAPEST) {
    if (!isWhole && states > SAMPLE_STATES_MAX) continue;
    const check = findCheck(name);
    it(`${name}: ${formatExpectation(check.expected)}`, () => {
      const result = runCheck(check);
      assert.ok(isAsExpected(result, check.expected), formatResult(result));
      assert.equal(result.states, states);
      if (result.verdict !== 'breaks') return;
      const lastLine = formatTrace(check.createModel(), result.path).at(-1);
      assert.ok(lastLine?.includes(`${result.violation.invariant} is violated`), lastLine);
    });
  }

  it('end a trace with the violation of its last step, not that of another enabled step', () => {
    const check = findCheck('membership: a wiped member keeps its voter slot');
    const result = runCheck(check);
    assert.ok(result.verdict === 'breaks');
    const lines = formatTrace(check.createModel(), result.path);
    assert.match(lines.slice(-3).join('\n'), /elected in epoch 2 .* master of epoch 2 lacks it$/s);
  });

  it('have a unique name for each check', () => {
    assert.equal(new Set(CHECKS.map(({ name }) => name)).size, CHECKS.length);
  });
});

describe('the checker', () => {
  it('visits each state once, also when its storage grows', () => {
    const result = search(createCounter(300_000), Number.POSITIVE_INFINITY);
    assert.deepEqual(result, { verdict: 'holds', states: 300_001, depth: 150_000 });
  });

  it('prints a shortest counterexample', () => {
    const result = search(createCounter(10, 4), 100);
    assert.ok(result.verdict === 'breaks');
    const lines = formatTrace(createCounter(10, 4), result.path).map((line) => line.trim());
    assert.deepEqual(lines, [
      '0',
      '1. add 2',
      '2',
      '2. add 2',
      '4',
      'Allowed is violated: too far',
    ]);
  });

  it('does not count a search that stops at its limit as holding', () => {
    const result = search(createCounter(100), 10);
    assert.equal(isAsExpected(result, 'holds'), false);
    assert.equal(result.verdict, 'inconclusive');
  });

  it('accepts a violation only of the expected invariant', () => {
    const result = search(createCounter(10, 4), 100);
    assert.equal(isAsExpected(result, { breaks: 'Allowed' }), true);
    assert.equal(isAsExpected(result, { breaks: 'Another' }), false);
    assert.equal(isAsExpected(result, 'holds'), false);
  });

  it('throws if the model crashes, instead of reporting a violation', () => {
    const crashing = { ...createCounter(10), next: () => assert.fail('a bug in the model') };
    assert.throws(() => search(crashing, 100), /a bug in the model/);
  });
});
