/** `blocked` in a master's `/health`: the seqs that clients wait for. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  append,
  health,
  mustAppend,
  post,
  untilHealth,
} from '../../harness/support/http/client.ts';
import { startDegraded } from '../../harness/support/nodes/local.ts';

describe('blocked appends in /health', () => {
  it('lists single appends and whole batches until they are acknowledged', async (t) => {
    const { master, startSecond } = await startDegraded(t);
    const single = append(master, { message: 'a', w: 3 });
    await untilHealth(master, { length: 1 });
    await mustAppend(master, { message: 'b', w: 2 });
    const batch = append(master, { messages: ['c', 'd', 'e'], w: 'all' });
    const blocked = [
      { from: 1, to: 1, w: 3 },
      { from: 3, to: 5, w: 3 },
    ];
    await untilHealth(master, { blocked });
    await startSecond();
    await Promise.all([single, batch]);
    assert.equal((await health(master)).blocked, undefined);
  });

  it('lists all new appends of a bulk request that also has a duplicate', async (t) => {
    const { master, startSecond } = await startDegraded(t);
    await mustAppend(master, { message: 'a', w: 1 }, { 'idempotency-key': 'k1' });
    const body = { messages: ['a', 'b', 'c'], keys: ['k1', 'k2', 'k3'], w: 3 };
    const bulk = post(`${master.url}/appends`, body);
    await untilHealth(master, { blocked: [{ from: 1, to: 3, w: 3 }] });
    await startSecond();
    await bulk;
  });

  it('omits an append whose client has disconnected', async (t) => {
    const { master } = await startDegraded(t);
    const abort = new AbortController();
    const blocked = append(master, { message: 'a', w: 3 }, {}, abort.signal);
    await untilHealth(master, { waiting: 1 });
    abort.abort();
    await assert.rejects(blocked);
    await untilHealth(master, { waiting: 0 });
    assert.equal((await health(master)).blocked, undefined);
  });
});
