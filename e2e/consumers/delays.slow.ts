/** Delays, pauses and resets on real members: forwarding, failovers and restarts. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertStatus, mustAppend } from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf, LONG_POLL, seqsOf } from '../../harness/support/http/consumers.ts';
import { processes } from '../../harness/support/nodes/processes.ts';

const HOUR_MS = 3_600_000;
const THREE = { messages: ['m1', 'm2', 'm3'], w: 'majority' };

describe('with an elected master', () => {
  it('a forwarded pause and reset survive a crash of all members, and a retry changes nothing', async (t) => {
    const [members, master, other] = await processes.startElected(t);
    await mustAppend(master, THREE);
    const mailer = await new ConsumerAt(other).create();
    await mailer.take({ ack: idsOf(await mailer.take({ max: 3 })), max: 0 });
    assert.equal((await mailer.get('/reset-preview?from=2')).body.replayed, 2);
    const key = { 'idempotency-key': '"replay 1"' };
    await assertStatus('200 ok', mailer.pause());
    await assertStatus('200 ok', mailer.reset({ from: 2 }, key));
    await Promise.all(members.nodes.map((member) => member.kill()));
    await Promise.all(members.nodes.map((member) => member.start()));

    const direct = new ConsumerAt(await members.master());
    await direct.until({ paused: true, backlog: 2 });
    await assertStatus('200 ok', mailer.resume());
    assert.deepEqual(seqsOf(await mailer.take({ max: 9 })), [2, 3]);
    assert.equal((await assertStatus('200 ok', direct.reset({ from: 2 }, key))).inFlight, 2);
  });

  it('a snooze keeps its due time through a failover', async (t) => {
    const [members, master, other] = await processes.startElected(t);
    await mustAppend(master, THREE);
    const mailer = await new ConsumerAt(other).create();
    const [first, second] = idsOf(await mailer.take({ max: 3 }));
    const dueAt = Date.now() + 2500;
    const snooze = [
      { id: first, retryMs: HOUR_MS },
      { id: second, retryMs: 2500 },
    ];
    await mailer.take({ snooze, max: 0 });
    await master.kill();
    await members.master();
    const [again, ...others] = await mailer.take({ max: 9 }, LONG_POLL);
    assert.ok(Date.now() >= dueAt);
    assert.deepEqual([again?.seq, again?.attempt, others], [2, 1, []]);
    await mailer.until({ delayed: 1 });
  });
});
