import assert from 'node:assert/strict';
import { it } from 'node:test';
import { assertStatus, mustAppend } from '../../harness/support/http/client.ts';
import {
  ConsumerAt,
  type Delivery,
  idsOf,
  LONG_POLL,
} from '../../harness/support/http/consumers.ts';
import { kill, processes } from '../../harness/support/nodes/processes.ts';

it('an unfinished replay marks its deliveries after a restart', async (t) => {
  const cluster = processes.newDiskCluster(t, { SECONDARIES: '' });
  const master = await cluster.startRecovered();
  await mustAppend(master, { messages: ['a', 'b'] });
  const consumer = await new ConsumerAt(master).create();
  await consumer.take({ ack: idsOf(await consumer.take({ max: 2 }, LONG_POLL)), max: 0 });
  await mustAppend(master, { message: 'c' });
  await assertStatus('200 ok', consumer.replay({ from: 2 }));
  await kill(master);

  const restarted = new ConsumerAt(await cluster.startRecovered());
  const deliveries: (Delivery & { replayed?: true })[] = await restarted.take(
    { max: 9 },
    LONG_POLL,
  );
  assert.deepEqual(
    deliveries.map(({ seq, replayed }) => [seq, replayed]),
    [
      [2, true],
      [3, undefined],
    ],
  );
});
