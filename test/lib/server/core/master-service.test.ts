import assert from 'node:assert/strict';
import { it } from 'node:test';
import { MasterHarness } from '../../../../harness/server/core/master-harness.ts';
import { Replica } from '../../../../src/lib/server/core/log/replica.ts';
import { createIdleService } from '../../../../src/lib/server/core/master-service.ts';

it('a master without a service replicates and drains', () => {
  const harness = new MasterHarness({ names: ['s1'], createService: createIdleService }).allUp();
  harness.append('a').ack('s1', 1).tick(1);
  assert.equal(harness.master.committed, 1);
  assert.ok(harness.master.isDrained);
});

it('a replica without a side table acknowledges no version of one', () => {
  const { table } = new Replica();
  const ballot = { epoch: 1, writer: 'W' };
  assert.ok(table.apply({ count: 0 }, ballot));
  assert.equal(table.countUnder(ballot), undefined);
});
