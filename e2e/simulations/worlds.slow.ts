import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { SITUATIONS } from '../../harness/simulator/elections/small/situations.ts';
import { simulate, WORLDS } from '../../harness/simulator/elections/small/worlds.ts';
import { isInDepth } from '../../harness/support/depth.ts';

describe('exhaustive model check of elections among three members', () => {
  const missed = new Set(Object.keys(SITUATIONS));

  for (const [i, { name, isInGate }] of WORLDS.entries()) {
    if (!isInDepth && !isInGate) continue;
    it(name, (t) => {
      const { states, isExhaustive } = simulate(i + 1, (transition) => {
        for (const situation of missed) {
          if (SITUATIONS[situation]?.(transition)) missed.delete(situation);
        }
      });
      t.diagnostic(`${states} states`);
      assert(isExhaustive);
    });
  }

  if (!isInDepth) return;
  it('reaches every situation that has lost entries in the past', () => {
    assert.deepEqual([...missed], []);
  });
});
