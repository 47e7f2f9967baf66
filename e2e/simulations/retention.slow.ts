/** Simulations in which members have different retentions. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { MIXED_RETENTION_SEEDS } from '../../harness/simulator/fixed-seeds.ts';
import { play } from '../../harness/simulator/kinds.ts';
import { isInDepth } from '../../harness/support/depth.ts';

it(`members with different retentions keep every invariant for ${MIXED_RETENTION_SEEDS.length} seeds`, () => {
  const reached = new Set(
    MIXED_RETENTION_SEEDS.flatMap((seed) => [...play('elections', seed).states]),
  );
  assert.ok(reached.has('retention-suspended'));
  if (isInDepth) assert.ok(reached.has('retention-resumed'));
});
