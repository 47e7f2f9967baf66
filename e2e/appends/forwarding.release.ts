/** Request forwarding with elections: clients may send to any member, even during a failover. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { clientOf } from '../../harness/sdk/client/support.ts';
import {
  append,
  assertStatus,
  messages,
  mustAppend,
  request,
  waitForLength,
} from '../../harness/support/http/client.ts';
import { type Member, startElected, startMembers } from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('a member that is not the master', () => {
  it('forwards appends, waits for w and trims to the master', async (t) => {
    const [, , b, c] = await startElected(t);
    const first = await append(b, { messages: ['a', 'b'], w: 'all' });
    assert.deepEqual([first.status, first.body.seq, first.body.count], [201, 1, 2]);
    assert.equal(first.body.acked.length, 3);
    assert.equal('duplicate' in first.body, false);
    const { headers } = await request(`${b.url}/messages?readConcern=linearizable`);
    const key = { 'idempotency-key': 'k' };
    assert.equal((await append(b, { message: 'c', expectedLength: 2 }, key)).status, 201);
    const again = await append(c, { message: 'c', expectedLength: 2 }, key);
    assert.deepEqual([again.status, again.body.seq, again.body.duplicate], [200, 3, true]);
    const lost = await append(c, { message: 'd', expectedLength: 2 });
    assert.deepEqual([lost.status, lost.body.length], [412, 3]);
    const stale = { 'if-match': `${headers.get('etag')}` };
    await assertStatus('412 precondition-failed', append(b, { message: 'd' }, stale));
    const trim = { method: 'DELETE', headers: stale };
    await assertStatus('412 precondition-failed', request(`${b.url}/messages?before=2`, trim));
    const awaited = await request(`${c.url}/messages/3?w=all`);
    assert.deepEqual(
      [awaited.status, awaited.body.message, awaited.body.acked.length],
      [200, 'c', 3],
    );
    const trimmed = await request(`${c.url}/messages?before=3`, { method: 'DELETE' });
    assert.deepEqual([trimmed.status, trimmed.body], [200, { start: 3 }]);
  });

  it('does not use its stale log after it was paused as master and replaced', async (t) => {
    const [members, old] = await processes.startElected(t, SHORT_ELECTION_TIMEOUT);
    await mustAppend(old, { message: 'a' }, { 'idempotency-key': 'a' });
    old.pause();
    const next = await members.master();
    await mustAppend(next, { messages: ['b', 'c'] }, { 'idempotency-key': 'b' });
    const { headers } = await request(`${next.url}/messages`);
    const ifMatch = { 'if-match': `${headers.get('etag')}` };
    const responses = Promise.all([
      append(old, { message: 'd' }, ifMatch),
      append(old, { message: 'e', expectedLength: 1 }),
      append(old, { messages: ['b', 'c'] }, { 'idempotency-key': 'b' }),
      request(`${old.url}/messages/3?w=2`),
    ]);
    old.resume();
    const [appending, expecting, repeating, awaiting] = await responses;
    assert.deepEqual([appending.status, appending.body.seq], [201, 4]);
    assert.equal(expecting.status, 412);
    assert(expecting.body.length >= 3, `the length is ${expecting.body.length}`);
    assert.deepEqual([repeating.status, repeating.body.seq], [200, 2]);
    assert.deepEqual([awaiting.status, awaiting.body.message], [200, 'c']);
  });

  it('appends each message exactly once while the master is killed', async (t) => {
    const [, master, ...others] = await startElected(t);
    const client = clientOf(others);
    let sent = 0;
    // Half of the writers send no key; the others share one client's bulk requests.
    const writers = range(1, 8).map(async (writer) => {
      for (const i of range(1, 25)) {
        const message = `${writer}-${i}`;
        if (writer > 4) await client.append(message);
        else {
          const { status, body } = await append(others[(writer + i) % 2] as Member, { message });
          assert.equal(status, 201, JSON.stringify(body));
        }
        sent += 1;
      }
    });
    await waitFor('some appends', () => sent > 50);
    await master.kill();
    await Promise.all(writers);
    await waitForLength(others, 200);
    const shown = await messages(others[0]);
    assert.equal(new Set(shown).size, 200, 'no message is lost or duplicated');
  });

  it('returns 504 maybe-appended with a key to retry when the outcome is unknown', async (t) => {
    const members = await startMembers(t, 3, SHORT_ELECTION_TIMEOUT);
    const master = await members.waitUntilHealthy();
    const [b, c] = members.others(master) as [Member, Member];
    await c.kill();
    const lost = append(b, { message: 'once', w: 'all' });
    await waitFor('the entry to be replicated', async () => (await messages(b)).length === 1);
    await master.kill();
    const body = await assertStatus('504 maybe-appended', lost);
    const { status: unsent } = await append(b, { message: 'never' }, { prefer: 'wait=0' });
    assert.equal(unsent, 503, 'an append that was not forwarded is not appended');
    await Promise.all([master.start(), c.start()]);
    const key = { 'idempotency-key': body.key };
    const again = await append(c, { message: 'once', w: 'all' }, key);
    assert.deepEqual([again.status, again.body.duplicate], [200, true]);
    assert.deepEqual(await messages(await members.waitUntilHealthy()), ['once']);
  });
});
