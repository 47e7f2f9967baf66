/** Runs in its own process: with fake timers, `fetch` cannot clear the timers of earlier connections. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { deliver, scriptedNode } from '../../../../../harness/sdk/client/consume/fake-node.ts';
import { gate, startWorker } from '../../../../../harness/sdk/client/consume/support.ts';
import { Snooze } from '../../../../../src/client.ts';

it('a worker gets a snoozed message again while the timers are faked', async (t) => {
  const node = await scriptedNode(t, {
    fetches: [deliver([1]), deliver([1], 'c', { id: 'c.1.2' })],
  });
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'Date'] });
  const again = gate();
  const worker = startWorker(t, node.client, {}, ({ id }) =>
    id === 'c.1.1' ? new Snooze(500) : again.open(),
  );
  await again.opened;
  t.mock.timers.reset();
  await worker.stop();
  assert.deepEqual(
    [node.sent('snooze'), node.sent('ack')],
    [[{ id: 'c.1.1', retryMs: 500 }], ['c.1.2']],
  );
});
