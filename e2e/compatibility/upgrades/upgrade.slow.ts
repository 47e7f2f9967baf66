/** A rolling upgrade from the baseline and its rollback, with disks, while clients of both versions work. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BASELINE, missingHistory } from '../../../harness/releases/history.ts';
import { type HasUrl, request, untilHealth } from '../../../harness/support/http/client.ts';
import { ConsumerAt, idsOf, LONG_POLL, seqsOf } from '../../../harness/support/http/consumers.ts';
import { PROCESSES } from '../../../harness/support/nodes/node-process.ts';
import { OldRelease } from '../../../harness/support/nodes/old-release.ts';
import { type Member, processes } from '../../../harness/support/nodes/processes.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { Load } from './load.ts';

/** Starts a node that is down with this version. An upgrade proceeds as soon as the node is ready. */
async function startWith(node: Member, runtime: Member['runtime']): Promise<void> {
  node.runtime = runtime;
  await node.start();
  await waitFor(
    `${node.id} to be ready`,
    async () => (await request(`${node.url}/readyz`)).status === 200,
  );
}

/**
 * Creates a consumer, and returns a function that acknowledges its next message at the given master.
 * The workers of the load cannot notice a lost ack, because a repeated result is deduplicated.
 */
async function createAckCheck(master: HasUrl): Promise<(master: HasUrl) => Promise<void>> {
  const settings = { maxPerMinute: 6000, retryMs: 7 };
  await new ConsumerAt(master, 'audit').create(settings);
  let seq = 0;
  return async (current) => {
    const consumer = new ConsumerAt(current, 'audit');
    await consumer.until(settings);
    const deliveries = await consumer.take({ max: 1 }, LONG_POLL);
    seq += 1;
    assert.deepEqual(seqsOf(deliveries), [seq]);
    await consumer.take({ ack: idsOf(deliveries), max: 0 });
  };
}

describe('a rolling upgrade and its rollback lose and repeat nothing', {
  concurrency: 2,
  skip: missingHistory,
}, () => {
  it('with members, whose master is of either version, and is killed', async (t) => {
    const baseline = await OldRelease.of(t, BASELINE);
    const members = await processes.startMembers(t, 3, {}, { runtime: baseline });
    const load = await Load.start(t, members.urls);
    const ackNext = await createAckCheck(await members.waitUntilHealthy());
    const checkCluster = async () => {
      await load.waitForProgress();
      await ackNext(await members.waitUntilHealthy());
    };
    const makeMaster = async (member: Member) => {
      if ((await members.waitUntilHealthy()) !== member) await members.changeMaster(member);
      await checkCluster();
    };

    const [first, second, last] = members.nodes as [Member, Member, Member];
    for (const runtime of [PROCESSES, baseline]) {
      await first.stop();
      await startWith(first, runtime);
      await makeMaster(first);
      await makeMaster(second);
      await second.kill();
      await load.waitForProgress();
      await startWith(second, runtime);
      await makeMaster(last);
      await last.stop();
      await startWith(last, runtime);
      await checkCluster();
    }
    await load.assertNothingLostOrRepeated(members.nodes);
  });

  it('with a fixed master, which is replaced between its secondaries', async (t) => {
    const baseline = await OldRelease.of(t, BASELINE);
    const cluster = processes.newDiskCluster(t);
    for (const id of ['s1', 's2']) await cluster.start(id, {}, baseline);
    await cluster.startRecovered({}, baseline);
    const master = cluster.node('master');
    const load = await Load.start(
      t,
      [master, ...cluster.others(master)].map(({ url }) => url),
    );
    const ackNext = await createAckCheck(master);

    for (const runtime of [PROCESSES, baseline]) {
      for (const node of [cluster.node('s1'), master, cluster.node('s2')]) {
        await node.kill();
        await startWith(node, runtime);
        await load.waitForProgress();
        await untilHealth(master, { status: 'ok' });
        await ackNext(master);
      }
    }
    await load.assertNothingLostOrRepeated(cluster.nodes);
  });
});
