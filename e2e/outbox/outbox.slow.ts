/** The outbox's main uses, with a real Postgres. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { OutboxRig, sharePostgres } from '../../harness/support/outbox.ts';
import { skipWithoutPostgres } from '../../harness/support/postgres.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { EventLog, event } from '../../src/events.ts';

describe('the outbox', { skip: skipWithoutPostgres }, () => {
  const postgres = sharePostgres();

  test('appends the events of a commit with their tags, and none of a rollback', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const events = new EventLog(rig.server.client, {
      sent: event<{ id: number }>(({ id }) => [`invoice:${id}`]),
    });
    const sent = (id: number) => ({ type: 'sent' as const, id });
    const tx = await rig.begin();
    await rig.outbox.add(tx, await events.encode(sent(1)));
    await tx.query('ROLLBACK; BEGIN');
    await rig.outbox.add(tx, await events.encode(sent(2)));
    await rig.outbox.add(tx, await events.encode([sent(3), sent(4)]));
    await tx.query('COMMIT');
    await rig.relayAll();
    const found = [];
    for await (const { event, tags } of events.readAll()) found.push([event.id, tags]);
    assert.deepEqual(
      found,
      [2, 3, 4].map((id) => [id, ['sent', `invoice:${id}`]]),
    );
  });

  test('moves and cancels a scheduled row by its name, until it is sent', async (t) => {
    const rig = await OutboxRig.start(t, postgres.url);
    const tomorrow = new Date(Date.now() + 86_400_000);
    await rig.add('cancelled', { name: 'a', runAt: tomorrow });
    await rig.add('replaced', { name: 'b', runAt: tomorrow });
    await rig.add('waiting', { name: 'c', runAt: tomorrow });
    rig.startRelay();
    assert.equal(await rig.outbox.cancel(rig.pool, 'a'), true);
    await rig.add('moved', { name: 'b', runAt: new Date(Date.now() + 200) });
    await waitFor('the moved row', async () => (await rig.read()).length > 0);
    assert.deepEqual(await rig.drain(), ['moved']);
    assert.equal(await rig.outbox.cancel(rig.pool, 'b'), false);
    const status = await rig.outbox.status();
    assert.deepEqual(status, { due: 0, scheduled: 1, failed: 0, oldestDueMs: 0 });
  });
});
