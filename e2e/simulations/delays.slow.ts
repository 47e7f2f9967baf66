/** Simulations whose consumers are delayed, paused, reset, replayed and rate limited. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { DELAY_SEEDS, RATE_SEEDS, REPLAY_SEEDS } from '../../harness/simulator/fixed-seeds.ts';
import { play } from '../../harness/simulator/kinds.ts';
import { isInDepth } from '../../harness/support/depth.ts';

const DELAY_STATES = [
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

const REPLAY_STATES = [
  'ack-after-replay',
  'command-paused',
  'delayed-retried',
  'discarded',
  'failover-after-filter',
  'failover-after-replay',
  'filter-corrected',
  'open-without-match',
  'released-by-replay',
  'replay-repeated',
  'replayed-after-trim',
  'replayed-all-keys',
  'replayed-in-flight',
  'replayed-one-key',
  'replayed-with-new-keys',
  'retried-by-tags',
];

const RATE_STATES = [
  'maxPerKeyPerMinute-taken-over',
  'maxPerKeyPerMinute-used',
  'maxPerMinute-taken-over',
  'maxPerMinute-used',
  'status-behind',
  'status-rate-limited',
];

const KINDS = ['', 'elections'] as const;

for (const [title, seeds, states] of [
  ['delays, pauses and resets', DELAY_SEEDS, DELAY_STATES],
  ['replays, retries, discards and new filters', REPLAY_SEEDS, REPLAY_STATES],
  ['rate limits', RATE_SEEDS, RATE_STATES],
] as const) {
  describe(`simulated clusters of both kinds, with ${title}`, () => {
    if (isInDepth) {
      it('produce the same trace for the same seed', () => {
        const seed = seeds[0] as number;
        assert.deepEqual(play('elections', seed).trace, play('elections', seed).trace);
      });
    }

    it(`keep every invariant for ${seeds.length} seeds each, and in depth reach all required states`, () => {
      const reached = new Set(
        KINDS.flatMap((name) => seeds.flatMap((seed) => [...play(name, seed).states])),
      );
      const missed = states.filter((state) => !reached.has(state));
      if (isInDepth) assert.deepEqual(missed, [], 'required states that no simulation reached');
    });
  });
}
