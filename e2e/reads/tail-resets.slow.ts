/**
 * Tails on real nodes whose log is truncated or replaced: each gets a reset and ends with the
 * current log.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { health, messages, mustAppend, put, replicate } from '../../harness/support/http/client.ts';
import { follow } from '../../harness/support/http/events.ts';
import {
  FAST,
  startCluster,
  startRecovered,
  startSecondary,
} from '../../harness/support/nodes/local.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('a tail that reconnects', () => {
  it('to a cluster that lost its memory gets an immediate reset and then the whole new log', async (t) => {
    const { master, secondaries } = await startCluster(t);
    const old = ['old-1', 'old-2', 'old-3', 'old-4', 'old-5'];
    await mustAppend(master, { messages: old });
    const tails = [master, ...secondaries].map((node) => follow(t, node));
    for (const tail of tails) await tail.untilLog(old);
    for (const node of [master, ...secondaries]) await node.stop('SIGKILL');
    const ports = secondaries.map(({ port }) => port);
    for (const PORT of ports) await startSecondary(t, { PORT });
    const next = await startRecovered(t, ports, { ...FAST, PORT: master.port });
    const again = [master, ...secondaries].map((node, i) => follow(t, node, tails[i]?.lastId));
    const { logId } = await health(next);
    const expectedResets = [{ from: 1, logId, reason: 'other-log' }];
    // Until a secondary has entries of a log, it may still switch to another log.
    await waitFor('a reset', () => again[0]?.resets.length === 1);
    const texts = ['new-1', 'new-2', 'new-3', 'new-4', 'new-5', 'new-6', 'new-7'];
    for (const message of texts) await mustAppend(next, { message, w: 'all' });
    for (const tail of again) {
      await tail.untilLog(texts);
      assert.deepEqual(tail.resets, expectedResets);
      assert.equal(tail.events[0]?.type, 'reset');
    }
  });

  it('resumes at any node, even one that has just restarted empty', async (t) => {
    const { master, s1, s2 } = await startCluster(t);
    await mustAppend(master, { messages: ['a', 'b', 'c'] });
    const { lastId } = await follow(t, s1).untilLog(['a', 'b', 'c']);
    await s2.stop('SIGKILL');
    const late = { FAULT_INJECTION: true, FAULT_DELAY_MS: 600_000 };
    const empty = await startSecondary(t, { NODE_ID: 's2', PORT: s2.port, ...late });
    const tails = [master, s1, empty].map((node) => follow(t, node, lastId));
    await mustAppend(master, { message: 'd', w: 2 });
    for (const tail of tails.slice(0, 2)) await tail.until(1);
    await put(`${empty.url}/faults`, { delayMs: 0 });
    for (const tail of tails) {
      await tail.until(1);
      assert.deepEqual([tail.resets, tail.seqs, tail.messages], [[], [4], ['d']]);
    }
  });
});

describe('a tail whose entries are truncated', () => {
  it('gets a reset with the first truncated seq, from the node that had them and from others', async (t) => {
    const s1 = await startSecondary(t, { NODE_ID: 's1' });
    const s2 = await startSecondary(t, { NODE_ID: 's2' });
    const frame = { logId: 'L', epoch: 1, from: 1 };
    await replicate(s1, [{ ...frame, messages: ['A', 'B'] }]);
    // An earlier, partitioned master replicated these entries to s2 only.
    await replicate(s2, [{ ...frame, messages: ['A', 'B', 'C', 'D', 'E'] }]);
    const live = await follow(t, s2).until(5);
    s2.pause();
    // The master recovers from the nodes that respond in this time, which must include s1 on a busy
    // machine.
    const settings = { ...FAST, RECOVERY_TIMEOUT_MS: 3000, QUORUM_APPEND: false };
    const master = await startRecovered(t, [s1.port, s2.port], settings);
    const again = [master, s1].map((node) => follow(t, node, live.lastId));
    for (const message of ['x', 'y', 'z']) await mustAppend(master, { message, w: 2 });
    s2.resume();
    await mustAppend(master, { message: 'F' });
    const expectedResets = [{ from: 3, logId: 'L', reason: 'cut' }];
    for (const tail of [live, ...again]) {
      await tail.until(5);
      await waitFor('the last message', () => tail.messages.at(-1) === 'F');
      assert.deepEqual(
        [tail.resets, tail.messages.slice(-4)],
        [expectedResets, ['x', 'y', 'z', 'F']],
      );
    }
    assert.deepEqual(live.log, ['A', 'B', 'x', 'y', 'z', 'F']);
  });

  it('receives earlier entries again from a node that lacks its last two epochs', async (t) => {
    const deposed = await startSecondary(t);
    const current = await startSecondary(t);
    const write = (node: typeof current, epoch: number, from: number, message: string) =>
      replicate(node, [{ logId: 'L', epoch, from, messages: [message] }]);
    for (const node of [deposed, current]) await write(node, 1, 1, 'A');
    await write(deposed, 2, 2, 'B');
    await write(deposed, 3, 3, 'C');
    await write(current, 4, 2, 'x');
    assert.deepEqual(await messages(deposed), ['A', 'B', 'C']);
    const { lastId } = await follow(t, deposed).until(3);
    const tail = await follow(t, current, lastId).untilLog(['A', 'x']);
    assert.deepEqual(tail.resets, [{ from: 1, logId: 'L', reason: 'cut' }]);
  });
});
