/** Leadership transfer, by `POST /handover` and on SIGTERM. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  append,
  assertStatus,
  health,
  messages,
  mustAppend,
  waitForLength,
  waitForMessages,
} from '../../harness/support/http/client.ts';
import { startElected } from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { NEVER_MS } from '../../harness/support/time.ts';
import { waitFor } from '../../harness/support/wait.ts';

const TOKEN = 'the-token-of-members';

describe('POST /handover', () => {
  it('makes the requested member the master and loses nothing', async (t) => {
    const [members, old, , target] = await startElected(t, {
      CLUSTER_TOKEN: TOKEN,
    });
    const before = await Promise.all(
      Array.from({ length: 20 }, (_, at) => append(old, { message: `m${at}` })),
    );
    assert(before.every(({ status }) => status === 201));
    const handover = members.handOver(old, target);
    await waitFor('the handover to begin', () => old.process.events('handing-over')[0]);
    const late = await append(old, { message: 'late' });
    assert.deepEqual([late.status, late.body.seq], [201, 21], 'the new master appended it');
    const { status, body } = await handover;
    assert.deepEqual([status, body.master], [200, target.id]);
    assert(body.epoch > 1);
    assert.equal(await members.master(), target);
    const after = await append(target, { message: 'after' });
    assert.deepEqual([after.status, after.body.seq, after.body.epoch], [201, 22, body.epoch]);

    // Without a target, another member takes over. With the master as the target, nothing happens.
    const again = await members.handOver(target);
    assert.equal(again.status, 200);
    const third = await members.master();
    assert.equal(third.id, again.body.master);
    assert(again.body.epoch > body.epoch);
    assert.notEqual(third, target);
    const same = await members.handOver(third, third);
    assert.deepEqual([same.status, same.body], [200, again.body]);
    await waitForLength(members.nodes, 22);
    for (const member of members.nodes) {
      assert.deepEqual(await messages(member), await messages(third), member.id);
      assert.equal((await health(member)).discarded, 0);
    }
  });

  it('is noticed by read replicas as soon as the old master closes its stream', async (t) => {
    const [members, old] = await startElected(t);
    // By timeout alone, the replica would look for a new master only after this test has ended.
    const longTimeout = { ELECTION_TIMEOUT_MS: NEVER_MS };
    const reader = await processes.startSecondary(t, {
      ...longTimeout,
      NODE_ID: 'r',
      JOIN: old.url,
    });
    await waitFor('the read replica to have the log', async () => (await health(reader)).logId);
    assert.equal((await members.handOver(old)).status, 200);
    const { status, body } = await append(reader, { message: 'one' });
    assert.deepEqual([status, body.epoch > 1], [201, true]);
    await waitForLength([...members.nodes, reader], 1);
  });

  it('returns 503 if the target hangs; appends wait meanwhile and then succeed', async (t) => {
    const environment = { ...SHORT_ELECTION_TIMEOUT, LOG_LEVEL: 'debug' };
    const [members, master, target] = await processes.startElected(t, environment);
    target.pause();
    const handover = members.handOver(master, target);
    await waitFor('the handover to begin', () => master.process.events('handing-over')[0]);
    const response = await append(master, { message: 'meanwhile' });
    const { status, body } = await handover;
    await waitFor('the append to be logged', () => master.process.events('append')[0]);
    const events = master.process.log.map(({ event }) => event);
    assert.deepEqual(
      events.filter((event) => ['handover-over', 'append'].includes(event)),
      ['handover-over', 'append'],
    );
    assert.deepEqual([status, body.type], [503, '/problems/handover-failed']);
    assert.match(body.detail, new RegExp(`^${target.id} `));
    assert.deepEqual(
      [response.status, response.body.epoch],
      [201, 1],
      'the old master remains the master',
    );
    // On resuming, the member may receive the old offer. It checks with the master first, which
    // stays.
    target.resume();
    assert.equal(await members.waitUntilHealthy(), master);
    assert.equal((await health(master)).epoch, 1);
    await waitForMessages(members.nodes, ['meanwhile']);
  });
});

describe('a master that receives SIGTERM', () => {
  it('transfers leadership and exits with 0', async (t) => {
    const [members, old] = await processes.startElected(t);
    await mustAppend(old, { message: 'one' });
    assert.equal(await old.stop(), 0);
    const [over] = old.process.events('handover-over');
    const next = await members.master();
    assert.equal(over?.to, next.id);
    assert.equal((await append(next, { message: 'two' })).body.seq, 2);
    await old.start();
    assert.equal(await members.waitUntilHealthy(), next);
  });

  it('responds to a pending POST /handover before it exits', async (t) => {
    const [members, old, target] = await processes.startElected(t, SHORT_ELECTION_TIMEOUT);
    target.pause();
    const handover = members.handOver(old, target);
    await waitFor('the handover to begin', () => old.process.events('handing-over')[0]);
    const stopped = old.stop();
    await assertStatus('503 handover-failed', handover);
    assert.equal(await stopped, 0);
  });

  it('exits with 0 even if no member can take over', async (t) => {
    const [members, old] = await processes.startElected(t, SHORT_ELECTION_TIMEOUT);
    await Promise.all(members.others(old).map((other) => other.kill()));
    assert.equal(await old.stop(), 0);
  });
});
