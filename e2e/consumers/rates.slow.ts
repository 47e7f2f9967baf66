/** Rate limits and the workers' status on real nodes, also beside a release without them. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { missingHistory } from '../../harness/releases/history.ts';
import { assertStatus, mustAppend, request } from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf, LONG_POLL, seqsOf } from '../../harness/support/http/consumers.ts';
import { PROCESSES } from '../../harness/support/nodes/node-process.ts';
import { OldRelease } from '../../harness/support/nodes/old-release.ts';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** The last release without rate limits. */
const WITHOUT_RATES = '0.5.0';
const THREE = { messages: ['m1', 'm2', 'm3'], tags: ['tenant:a'], w: 'majority' };

function readFormat({ directory }: Member): string {
  const [first] = readFileSync(join(directory, 'consumers.json'), 'utf8').split('\n');
  return JSON.parse(first as string).format;
}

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

describe('a member of a release without rate limits', { skip: missingHistory }, () => {
  it('makes a limit fail with 409, whether it is the master or not', async (t) => {
    const release = await OldRelease.of(t, WITHOUT_RATES);
    const members = await processes.startMembers(t, 3, {}, { runtime: release });
    const [upgraded] = members.others(await members.master()) as [Member];
    upgraded.runtime = PROCESSES;
    await upgraded.restart();
    for (const master of [members.others(upgraded)[0] as Member, upgraded]) {
      await members.waitUntilHealthy();
      if (master !== (await members.master())) await members.changeMaster(master);
      await members.waitUntilHealthy();
      const put = new ConsumerAt(upgraded).put({ maxPerMinute: 60 });
      assert.equal((await assertStatus('409 old-member', put)).feature, 'rates');
    }
  });

  it('opens the consumers again after their limits are set to 0', async (t) => {
    const release = await OldRelease.of(t, WITHOUT_RATES);
    const [members, master] = await processes.startElected(t);
    await mustAppend(master, THREE);
    const settings = { orderBy: 'tenant:', maxPerMinute: 1, maxPerKeyPerMinute: 1 };
    const hooks = await new ConsumerAt(master).create(settings);
    await hooks.take({ ack: idsOf(await hooks.take()), max: 0 });
    assert.equal(readFormat(master), 'replicated-log-consumers/3');
    await hooks.create({ ...settings, maxPerMinute: 0, maxPerKeyPerMinute: 0 });
    await waitFor('the old format at every member', () =>
      members.nodes.every((member) => readFormat(member) === 'replicated-log-consumers/1'),
    );
    await Promise.all(members.nodes.map((member) => member.kill()));
    for (const member of members.nodes) member.runtime = release;
    await Promise.all(members.nodes.map((member) => member.start()));
    const downgraded = new ConsumerAt(await members.master());
    assert.deepEqual(seqsOf(await downgraded.take({}, LONG_POLL)), [2]);
  });
});
