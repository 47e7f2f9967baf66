/** `consumers.json` stores the ranges of replays, and the filter from before a pause. Releases up to 0.5.0 ignore both. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { missingHistory } from '../../../harness/releases/history.ts';
import { clientOf } from '../../../harness/sdk/client/support.ts';
import { assertStatus, type HasUrl, mustAppend } from '../../../harness/support/http/client.ts';
import {
  ConsumerAt,
  type Delivery,
  idsOf,
  LONG_POLL,
} from '../../../harness/support/http/consumers.ts';
import { OldRelease } from '../../../harness/support/nodes/old-release.ts';
import { kill, processes } from '../../../harness/support/nodes/processes.ts';

/** Leaves a directory whose consumer replays seq 2, and has not reached seq 3. */
async function writeReplay(t: TestContext) {
  const cluster = processes.newDiskCluster(t, { SECONDARIES: '' });
  const master = await cluster.startRecovered();
  await mustAppend(master, { messages: ['a', 'b'] });
  const consumer = await new ConsumerAt(master).create();
  const deliveries = await consumer.take({ max: 2 }, LONG_POLL);
  await consumer.take({ ack: idsOf(deliveries), max: 0 });
  await mustAppend(master, { message: 'c' });
  await assertStatus('200 ok', consumer.replay({ from: 2 }));
  await kill(master);
  return { cluster, key: deliveries[1]?.idempotencyKey };
}

function takeAll(master: HasUrl): Promise<(Delivery & { replayed?: true })[]> {
  return new ConsumerAt(master).take({ max: 9 }, LONG_POLL);
}

describe('an unfinished replay', () => {
  it('marks its deliveries after a restart', async (t) => {
    const { cluster } = await writeReplay(t);
    const deliveries = await takeAll(await cluster.startRecovered());
    assert.deepEqual(
      deliveries.map(({ seq, replayed }) => [seq, replayed]),
      [
        [2, true],
        [3, undefined],
      ],
    );
  });

  it('continues with the same keys on 0.5.0', { skip: missingHistory }, async (t) => {
    const { cluster, key } = await writeReplay(t);
    const deliveries = await takeAll(
      await cluster.startRecovered({}, await OldRelease.of(t, '0.5.0')),
    );
    assert.deepEqual(
      deliveries.map(({ seq }) => seq),
      [2, 3],
    );
    assert.equal(deliveries[0]?.idempotencyKey, key);
  });
});

it('0.5.0 opens a consumer that has kept its filter from before a pause', {
  skip: missingHistory,
}, async (t) => {
  const cluster = processes.newDiskCluster(t, { SECONDARIES: '' });
  const master = await cluster.startRecovered();
  const client = clientOf([master]);
  await client.append('a', { tags: ['job'] });
  await client.createConsumer('jobs', { tags: ['job'] });
  await client.pauseConsumer('jobs');
  await client.setConsumerFilter('jobs', { tags: [['job'], ['other']] });
  await kill(master);
  const old = await cluster.startRecovered({}, await OldRelease.of(t, '0.5.0'));
  const { paused, backlog, filterChanges } = await clientOf([old]).consumer('jobs');
  assert.deepEqual([paused, backlog, filterChanges], [true, 1, 1]);
});
