/**
 * A master hangs while clients wait, and is replaced. When it resumes, it returns 503 with the
 * receipt. A retry with the same key at the new master appends exactly once, whether or not the new
 * master has the entry.
 */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import {
  append,
  assertStatus,
  health,
  request,
  setFaults,
  untilHealth,
  waitForLength,
  waitForMessages,
} from '../../harness/support/http/client.ts';
import { type Member, processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
import { waitFor } from '../../harness/support/wait.ts';

const KEY = { 'idempotency-key': '"once"' };

/** Three members that all store one message. */
async function startWithMessage(t: TestContext) {
  const elected = await processes.startElected(t, SHORT_ELECTION_TIMEOUT);
  assert.equal((await append(elected[1], { message: 'first', w: 3 })).status, 201);
  return elected;
}

/**
 * Starts a keyed append and resolves, with the pending response, once it is on the master's disk
 * and waiting for acks.
 */
async function startPendingAppend(master: Member, w: number) {
  const response = append(master, { message: 'late', w }, KEY);
  response.catch(() => {}); // A failure is reported where it is awaited.
  await untilHealth(master, { waiting: 1 });
  await waitFor('the entry to be on disk', async () => {
    return (await request(`${master.url}/messages/2`)).body.acked.includes(master.id);
  });
  return { response };
}

describe('a master that hangs and resumes', () => {
  it('returns 503 fenced; the new master has the entry and deduplicates the retry', async (t) => {
    const [members, old, b, c] = await startWithMessage(t);
    // c applies no frame until it has voted for another master, by which time the frames are stale.
    await setFaults(c, { delayMs: 60_000 });
    const { response } = await startPendingAppend(old, 3);
    await waitForLength([b], 2);
    old.pause();
    const next = await members.master();
    assert.notEqual(next, old);
    await setFaults(c, { delayMs: 0 });
    old.resume();

    const body = await assertStatus('503 fenced', response);
    assert.deepEqual([body.appended, body.seq, body.w], [true, 2, 3]);
    const again = await append(next, { message: 'late', w: 2 }, KEY);
    assert.deepEqual([again.status, again.body.seq, again.body.duplicate], [200, 2, true]);
    await members.waitUntilHealthy();
    await waitForMessages(members.nodes, ['first', 'late']);
    for (const member of members.nodes) assert.equal((await health(member)).discarded, 0);
  });

  it('returns 503 fenced; the new master does not have the entry and appends it once', async (t) => {
    const [members, old, b, c] = await startWithMessage(t);
    await Promise.all([b, c].map((member) => setFaults(member, { delayMs: 60_000 })));
    const { response } = await startPendingAppend(old, 2);
    old.pause();
    const next = await members.master();
    await Promise.all([b, c].map((member) => setFaults(member, { delayMs: 0 })));
    old.resume();

    const body = await assertStatus('503 fenced', response);
    assert.deepEqual([body.appended, body.acked, body.seq], [true, [old.id], 2]);
    const again = await append(next, { message: 'late', w: 2 }, KEY);
    assert.deepEqual([again.status, again.body.seq], [201, 2]);
    assert(again.body.epoch > 1);
    await members.waitUntilHealthy();
    await untilHealth(old, { discarded: 1 });
    await waitForMessages(members.nodes, ['first', 'late']);
  });
});
