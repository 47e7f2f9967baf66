/**
 * Linearizable reads on every member, including while the master hangs or cannot confirm its
 * leadership.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import {
  append,
  assertStatus,
  mustAppend,
  request,
  setFaults,
} from '../../harness/support/http/client.ts';
import { openRaw } from '../../harness/support/http/raw.ts';
import { openReadStream } from '../../harness/support/http/read-stream.ts';
import { type Member, startElected } from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { waitFor } from '../../harness/support/wait.ts';

function read({ url }: Member, headers: Record<string, string> = {}) {
  return request(`${url}/messages?readConcern=linearizable`, { headers });
}

describe('a linearizable read', () => {
  it('returns every earlier acknowledged append, on every member', async (t) => {
    const [members] = await startElected(t);
    let master = await members.waitUntilHealthy();
    const written: string[] = [];
    for (let round = 0; round < 3; round += 1) {
      for (let at = 0; at < 10; at += 1) {
        written.push(`${round}.${at}`);
        assert.equal((await append(master, { message: written.at(-1) })).status, 201);
        const reads = await Promise.all(members.nodes.map((member) => read(member)));
        for (const { status, body } of reads) assert.deepEqual([status, body], [200, written]);
      }
      await members.handOver(master);
      master = await members.master();
    }
    for (const member of members.nodes) {
      const { headers } = await read(member, { prefer: 'wait=3' });
      assert.equal(headers.get('preference-applied'), 'wait=3');
    }
  });

  it('returns 503 after its wait while the master hangs, and succeeds under the next master', async (t) => {
    const [members, master] = await processes.startElected(t);
    await mustAppend(master, { message: 'one', w: 3 });
    master.pause();
    const beganAt = performance.now();
    const responses = await Promise.all(
      members.others(master).map((member) => read(member, { prefer: 'wait=1' })),
    );
    const tookMs = performance.now() - beganAt;
    for (const response of responses) await assertStatus('503 not-linearizable', response);
    assert(tookMs > 900, `it waited only ${tookMs} ms`);
    const next = await members.master();
    for (const member of members.others(master)) {
      assert.deepEqual((await read(member)).body, ['one'], member.id);
    }
    await mustAppend(next, { message: 'two' });
    master.resume();
    // The old master must not serve stale state as current, not even right after it resumes.
    const woken = await read(master, { prefer: 'wait=5' });
    if (woken.status === 200) assert.deepEqual(woken.body, ['one', 'two']);
    else assert.deepEqual([woken.status, woken.body.type], [503, '/problems/not-linearizable']);
  });

  it('that began while the master hung succeeds under the next master, on both members', async (t) => {
    const [members, master] = await processes.startElected(t, SHORT_ELECTION_TIMEOUT);
    await mustAppend(master, { message: 'one', w: 3 });
    master.pause();
    const reads = members.others(master).map((member) => read(member, { prefer: 'wait=40' }));
    for (const { status, body } of await Promise.all(reads))
      assert.deepEqual([status, body], [200, ['one']]);
  });

  it('returns 503 at a master that cannot reach a majority', async (t) => {
    const [members, master] = await processes.startElected(t);
    await mustAppend(master, { message: 'one', w: 3 });
    for (const other of members.others(master)) other.pause();
    await assertStatus('503 not-linearizable', read(master, { prefer: 'wait=1' }));
    assert.deepEqual(
      (await request(`${master.url}/messages`)).body,
      ['one'],
      'a local read still works',
    );
    for (const other of members.others(master)) other.resume();
    await members.waitUntilHealthy();
    assert.deepEqual((await read(master)).body, ['one']);
  });
});

describe('MAX_WAITING at a member that is not the master', () => {
  const LINEARIZABLE = '/messages?readConcern=linearizable';

  /** Sends two requests that wait. Further requests must get 503 until their client disconnects. */
  async function assertLimitOfTwo(t: TestContext, member: Member, path: string) {
    const probe = () => request(member.url + path, { headers: { prefer: 'wait=0.05' } });
    const raw = openRaw(t, member);
    raw.send(`GET ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\nPrefer: wait=600\r\n\r\n`.repeat(2));
    // This request follows both on the event loop of the member, so no probe takes their place.
    await request(`${member.url}/health`);
    const { limit } = await assertStatus('503 overloaded', probe());
    assert.equal(limit, 2);
    raw.destroy();
    await waitFor(
      'room for a request',
      async () => (await probe()).body.type !== '/problems/overloaded',
    );
  }

  for (const path of [LINEARIZABLE, '/messages/1?w=3']) {
    it(`rejects the excess of ${path} with 503 while the master hangs`, async (t) => {
      const [members, master, member] = await processes.startElected(t, { MAX_WAITING: 2 });
      await mustAppend(master, { message: 'one', w: 3 });
      // No election can succeed.
      for (const other of members.others(member)) other.pause();
      await assertLimitOfTwo(t, member, path);
      for (const other of members.others(member)) other.resume();
    });
  }

  it('counts the reads that have their read index, and wait for its entries', async (t) => {
    const [, master, member] = await startElected(t, { MAX_WAITING: 2 });
    await setFaults(member, { delayMs: 60_000 });
    await mustAppend(master, { message: 'one' });
    await assertLimitOfTwo(t, member, LINEARIZABLE);
  });

  it('does not count a linearizable tail that has started', async (t) => {
    const [, master, member] = await startElected(t, { MAX_WAITING: 1 });
    await mustAppend(master, { message: 'one', w: 3 });
    const tail = await fetch(member.url + LINEARIZABLE, {
      headers: { accept: 'text/event-stream' },
    });
    assert.deepEqual([tail.status, (await read(member)).body], [200, ['one']]);
    await tail.body?.cancel();
  });
});

it('a line of POST /reads gets 503 if its node stops while it waits', async (t) => {
  const [, , member] = await processes.startElected(t);
  const stream = openReadStream(t, member);
  const waiting = stream.send({ path: '/messages?minSeq=1', prefer: 'wait=600' });
  await stream.read({ path: '/messages' });
  await member.stop();
  assert.match(`${(await stream.resultAt(waiting)).body.text}`, /shutting-down/);
});
