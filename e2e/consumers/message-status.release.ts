/** The status of a message on a cluster: with a secondary that lags, without a majority, and after a failover. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  assertStatus,
  type HasUrl,
  mustAppend,
  setFaults,
} from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf } from '../../harness/support/http/consumers.ts';
import { newDiskCluster, startCluster, startElected } from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

/** Retries the 503s of an election or a recovery. */
function awaitState(node: HasUrl, seq: number): Promise<string> {
  return waitFor(`the status of seq ${seq}`, async () => {
    const { status, body } = await new ConsumerAt(node).get(`/messages/${seq}`);
    return status === 503 ? undefined : (body.state ?? body.type);
  });
}

/** Creates a consumer that has finished the seqs 1 and 2. */
async function createFinished(master: HasUrl): Promise<ConsumerAt> {
  await mustAppend(master, { messages: ['m1', 'm2'], w: 'all' });
  const mailer = await new ConsumerAt(master).create();
  await mailer.take({ ack: idsOf(await mailer.take({ max: 2 })) });
  return mailer;
}

it('returns 503 instead of finished until a majority has the ack', async (t) => {
  const { master, s1 } = await startCluster(t, { count: 1 });
  await mustAppend(master, { message: 'm1' });
  const mailer = await new ConsumerAt(master).create();
  const ack = idsOf(await mailer.take());
  await setFaults(s1, { errorRate: 1 });
  const acking = mailer.pull({ ack, max: 0 });
  await mailer.until({ backlog: 0, inFlight: 0 });
  assert.equal((await mailer.get('/messages/1')).status, 503);
  assert.equal((await acking).status, 503);
  await setFaults(s1, { errorRate: 0 });
  assert.equal(await awaitState(master, 1), 'finished');
});

it('returns 405 at the secondary of a fixed master, whose copy may predate a replay', async (t) => {
  const { master, s1 } = await startCluster(t);
  const mailer = await createFinished(master);
  const copy = new ConsumerAt(s1);
  await copy.until({ acked: 2 });
  await setFaults(s1, { errorRate: 1 });
  await assertStatus('200 ok', mailer.replay({ from: 2 }));
  assert.equal((await copy.get()).body.backlog, 0);
  await assertStatus('405 method-not-allowed', copy.get('/messages/2'));
  assert.equal(await awaitState(master, 2), 'waiting');
});

it('reflects a replay at a member that lags, and after a failover', async (t) => {
  const [, master, lagging, other] = await startElected(t);
  const mailer = await createFinished(master);
  assert.equal(await awaitState(lagging, 2), 'finished');
  await setFaults(lagging, { errorRate: 1 });
  await assertStatus('200 ok', mailer.replay({ from: 2 }));
  assert.equal(await awaitState(lagging, 2), 'waiting');
  assert.equal(await awaitState(lagging, 3), '/problems/not-found');
  await master.kill();
  await setFaults(lagging, { errorRate: 0 });
  for (const member of [lagging, other])
    assert.deepEqual(
      [await awaitState(member, 1), await awaitState(member, 2)],
      ['finished', 'waiting'],
    );
});

it('reflects a replay after a fixed master has lost its disk, and returns 503 without a quorum', async (t) => {
  const cluster = await newDiskCluster(t).launch(2);
  const master = await cluster.waitUntilHealthy();
  const mailer = await createFinished(master);
  await assertStatus('200 ok', mailer.replay({ from: 2 }));
  await master.kill();
  master.wipe();
  await master.start();
  assert.deepEqual(
    [await awaitState(master, 1), await awaitState(master, 2)],
    ['finished', 'waiting'],
  );
  await cluster.node('s1').kill();
  assert.equal((await mailer.get('/messages/1')).status, 503);
});
