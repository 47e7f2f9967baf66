/** Rate limits and the workers' status on real nodes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { mustAppend, request } from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf, LONG_POLL, seqsOf } from '../../harness/support/http/consumers.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

const THREE = { messages: ['m1', 'm2', 'm3'], tags: ['tenant:a'], w: 'majority' };

describe('a rate limit', () => {
  for (const setting of ['maxPerMinute', 'maxPerKeyPerMinute']) {
    it(`${setting} ends each forwarded long poll at its slot`, async (t) => {
      const [, master, other] = await processes.startElected(t);
      await mustAppend(master, THREE);
      const hooks = await new ConsumerAt(other).create({ orderBy: 'tenant:', [setting]: 300 });
      const startedAt = performance.now();
      let ack: string[] = [];
      for (const seq of [1, 2, 3]) {
        const { messages, paced } = (await hooks.pull({ ack, max: 9 }, LONG_POLL)).body;
        assert.deepEqual([seqsOf(messages), paced], [[seq], true]);
        ack = idsOf(messages);
      }
      assert.ok(performance.now() - startedAt >= 2 * 200 - 50);
    });
  }
});

describe("the workers' status", () => {
  it('is in the status and the metrics of the master only', async (t) => {
    const { master, s1 } = await processes.startCluster(t, { count: 1 });
    await mustAppend(master, THREE);
    const hooks = await new ConsumerAt(master).create({ orderBy: 'tenant:' });
    const [id] = idsOf(await hooks.take());
    await hooks.take({ nack: [{ id, retryMs: 3_600_000 }], max: 0 });
    await hooks.until({ readyLagMs: 0, retrying: 1, rateLimited: false });
    await mustAppend(master, { message: 'm4', tags: ['tenant:b'] });
    await waitFor('a ready lag without a pull', async () => {
      const { readyLagMs, lastPullAgoMs } = (await hooks.get()).body;
      return readyLagMs > 0 && lastPullAgoMs > 0;
    });
    const metrics = await (await fetch(`${master.url}/metrics`)).text();
    assert.match(metrics, /^replicated_log_consumer_retrying_messages\{consumer="\w+"\} 1$/m);
    assert.match(metrics, /^replicated_log_consumer_ready_lag_seconds\{consumer="\w+"\} \d+\.\d/m);
    const [copy] = (await request(`${s1.url}/consumers`)).body.consumers;
    assert.deepEqual([copy.orderBy, copy.readyLagMs], ['tenant:', undefined]);
    assert.deepEqual([copy.oldestUnfinishedMs > 0, copy.retentionUsed], [true, undefined]);
  });
});
