/**
 * A secondary behind a slow link: a large frame takes longer than `REPLICATION_TIMEOUT_MS` but
 * still arrives.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FaultyProxy } from '../../harness/chaos/clusters/proxy.ts';
import { append, health, mustAppend } from '../../harness/support/http/client.ts';
import { FAST, processes } from '../../harness/support/nodes/processes.ts';
import { waitForSameLog } from '../../harness/support/nodes/starters.ts';
import { waitFor } from '../../harness/support/wait.ts';

const KEY = { 'idempotency-key': 'one frame' };

describe('a secondary behind 200 kB/s', () => {
  it('receives a keyed batch of 1 MB intact, without delaying other appends', async (t) => {
    const slow = await processes.startSecondary(t, { NODE_ID: 's1' });
    const quick = await processes.startSecondary(t, { NODE_ID: 's2' });
    const proxy = await new FaultyProxy(slow.port).listen();
    // Heartbeats share the slow link, so they are rare.
    const master = await processes.startRecovered(t, [proxy.port, quick.port], {
      ...FAST,
      HEARTBEAT_INTERVAL_MS: 300,
      REPLICATION_TIMEOUT_MS: 3000,
    });
    t.after(() => proxy.close());
    proxy.inject('drip', { dripBytes: 1000 });
    const batch = Array.from({ length: 20 }, () => 'x'.repeat(60_000));
    assert.equal((await append(master, { messages: batch, w: 2 }, KEY)).status, 201);
    assert.equal((await append(master, { message: 'small', w: 2 })).status, 201);
    assert(
      (await health(slow)).length < batch.length,
      'the appends finished before the slow secondary had the batch',
    );
    await waitForSameLog(master, slow);
    assert.equal((await health(slow)).length, 21);
    assert.deepEqual(master.events('replication-failed'), [], 'the first attempt succeeded');
  });
});

describe('a secondary that stops reading', () => {
  it('times out after REPLICATION_TIMEOUT_MS, although its OS still accepts bytes', async (t) => {
    const s1 = await processes.startSecondary(t, { NODE_ID: 's1' });
    const master = await processes.startRecovered(t, [s1.port], {
      ...FAST,
      REPLICATION_TIMEOUT_MS: 700,
    });
    await mustAppend(master, { message: 'a', w: 2 });
    s1.signal('SIGSTOP');
    t.after(() => s1.signal('SIGCONT'));
    const batch = Array.from({ length: 20 }, () => 'x'.repeat(60_000));
    assert.equal((await append(master, { messages: batch, w: 1 }, KEY)).status, 201);
    const failed = await waitFor('a failure', () => master.events('replication-failed')[0]);
    assert.match(String(failed?.reason), /^no ack within/);
    s1.signal('SIGCONT');
    await waitFor('s1 to catch up', async () => (await health(s1)).length === 21);
  });
});
