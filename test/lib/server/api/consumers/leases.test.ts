/** The large blocks that consumers keep between pulls, on real sealed segments. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { quickDisk } from '../../../../../harness/server/storage/sealed-support.ts';
import { append, watched } from '../../../../../harness/server/storage/support.ts';
import { newDirectory } from '../../../../../harness/support/directory.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import {
  ConsumerLeases,
  LEASE_IDLE_MS,
} from '../../../../../src/lib/server/api/consumers/leases.ts';
import { BlockLease } from '../../../../../src/lib/server/api/read/block-lease.ts';
import {
  memoryBudget,
  sizeMemoryBudget,
} from '../../../../../src/lib/server/http/memory-budget.ts';
import type { SealedLog } from '../../../../../src/lib/server/storage/sealed/sealed-log.ts';

const BATCH = 2000;
const KEY_BYTES = 200;
const budget = memoryBudget.blocks;

/** Three large blocks of the same size, which consist mostly of keys, and one entry in memory. */
async function openLog(t: TestContext) {
  const { replica } = await watched(t, newDirectory(t), { segmentBytes: 1000, disk: quickDisk() });
  for (const key of 'abc')
    append(replica, new Array(BATCH).fill('x'), undefined, key.repeat(KEY_BYTES));
  append(replica, ['in memory']);
  const { log } = replica;
  const cold = log.cold as SealedLog;
  const leases = new ConsumerLeases(log);
  const deliver = (name: string, seq: number) => {
    log.textAt(seq);
    leases.move(name, seq);
  };
  t.after(() => {
    for (const name of 'abc') leases.move(name, log.length);
    sizeMemoryBudget(Number.POSITIVE_INFINITY, 0);
  });
  return { log, cold, leases, deliver, blockBytes: cold.loadBlock(1).bytes };
}

describe('ConsumerLeases', () => {
  it('counts a shared block once, with its keys, until the last consumer has left it', async (t) => {
    const { log, deliver, blockBytes } = await openLog(t);
    assert(blockBytes > BATCH * KEY_BYTES);
    const steps = [
      ['a', 1, 1],
      ['b', 2, 1],
      ['a', BATCH + 1, 2],
      ['b', log.length, 1],
      ['a', log.length, 0],
    ] as const;
    for (const [name, seq, blocks] of steps) {
      deliver(name, seq);
      assert.equal(budget.used, blocks * blockBytes);
    }
  });

  it('ends a lease 5 s after the last delivery', async (t) => {
    const { deliver, blockBytes } = await openLog(t);
    t.mock.timers.enable({ apis: ['setTimeout'] });
    for (const seq of [1, 2]) {
      deliver('a', seq);
      t.mock.timers.tick(LEASE_IDLE_MS - 1);
      assert.equal(budget.used, blockBytes);
    }
    t.mock.timers.tick(1);
    assert.equal(budget.used, 0);
  });

  it('loads and leases nothing for an evicted or a trimmed message', async (t) => {
    const { log, cold, leases } = await openLog(t);
    log.trim(BATCH + 1);
    const { reads } = cold.reader;
    for (const seq of [1, 3 * BATCH]) leases.move('a', seq);
    assert.deepEqual([cold.reader.reads, budget.used], [reads, 0]);
  });

  it('stays within the budget, and yields it to a reader', async (t) => {
    const { log, deliver, blockBytes } = await openLog(t);
    budget.bytesMax = 1.5 * blockBytes;
    deliver('a', 1);
    deliver('b', BATCH + 1);
    assert.equal(budget.used, blockBytes);
    const reader = new BlockLease(null, log);
    await reader.load([3 * BATCH]);
    await waitFor('the lease of the consumer to end', () => budget.free >= 0);
    assert.notEqual(reader.find(3 * BATCH), undefined);
    reader.release();
    assert.equal(budget.used, 0);
  });
});
