/** Simulations whose consumers are delayed, paused and reset. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isInDepth } from '../support/depth.ts';
import { play } from './kinds.ts';
import { DELAY_SEEDS } from './test-seeds.ts';

const STATES = [
  'delayed-counted',
  'delayed-delivery',
  'delivery-superseded',
  'failover-after-reset',
  'failover-while-paused',
  'member-added-to-list',
  'reset-repeated',
  'snooze-ended',
  'wall-clock-jump',
];

const KINDS = ['', 'elections'] as const;

describe('simulated clusters of both kinds, with delays, pauses and resets', () => {
  if (isInDepth) {
    it('produce the same trace for the same seed', () => {
      const seed = DELAY_SEEDS[0] as number;
      assert.deepEqual(play('elections', seed).trace, play('elections', seed).trace);
    });
  }

  it(`keep every invariant for ${DELAY_SEEDS.length} seeds each, and in depth reach all required states`, () => {
    const reached = new Set(
      KINDS.flatMap((name) => DELAY_SEEDS.flatMap((seed) => [...play(name, seed).states])),
    );
    const missed = STATES.filter((state) => !reached.has(state));
    if (isInDepth) assert.deepEqual(missed, [], 'required states that no simulation reached');
  });
});
