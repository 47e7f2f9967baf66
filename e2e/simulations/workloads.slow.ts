/** Simulations with tags, conditions and consumers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { WORKLOAD_SEEDS } from '../../harness/simulator/fixed-seeds.ts';
import { play } from '../../harness/simulator/kinds.ts';
import { isInDepth } from '../../harness/support/depth.ts';

const STATES = [
  'acks-taken-over',
  'append-queued',
  'backlog-counted',
  'bulk-results-differ',
  'condition-held',
  'conflict-match',
  'dead-letter',
  'dead-letter-retried',
  'delivery-expired',
  'filtered-after-trim',
  'filtered-after-truncation',
  'filtered-cold',
  'key-blocked',
  'matches-skipped',
  'pull-paused',
  'rejection-confirmed',
  'rejection-waited-for-commit',
  'result-repeated',
  'table-fetched',
  'worker-crashed',
];

const KINDS = ['', 'elections'] as const;

describe('simulated clusters of both kinds, with tags and consumers', () => {
  if (isInDepth) {
    it('produce the same trace for the same seed', () => {
      const seed = WORKLOAD_SEEDS[0] as number;
      for (const name of KINDS) assert.deepEqual(play(name, seed).trace, play(name, seed).trace);
    });
  }

  it(`keep every invariant for ${WORKLOAD_SEEDS.length} seeds each, and in depth reach all required states`, () => {
    const reached = new Set(
      KINDS.flatMap((name) => WORKLOAD_SEEDS.flatMap((seed) => [...play(name, seed).states])),
    );
    const missed = STATES.filter((state) => !reached.has(state));
    if (isInDepth) assert.deepEqual(missed, [], 'required states that no simulation reached');
  });
});
