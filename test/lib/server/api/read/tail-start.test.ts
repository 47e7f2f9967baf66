/** A tail with `last` or `since` delivers every message that is appended after its response headers. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { serveSecondary } from '../../../../../harness/server/replication/secondary-server.ts';
import { append, untilHealth } from '../../../../../harness/support/http/client.ts';
import { type EventReader, follow } from '../../../../../harness/support/http/events.ts';
import { startCluster } from '../../../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { packMessages } from '../../../../../src/lib/server/core/log/messages.ts';

const FIRST = { epoch: 1, writer: '', firstSeq: 1 };
const failoverAt = (firstSeq: number) => [FIRST, { epoch: 2, writer: '', firstSeq }];
const awaitHeaders = (tail: EventReader) => waitFor('the headers', () => tail.status === 200);

/** Frame fields for messages with one timestamp. */
function stamped(time: number, ...texts: string[]) {
  return { messages: { ...packMessages(texts), times: [[0, time]] as const } };
}

describe('the start of a tail', () => {
  for (const [query, expected] of [
    ['?last=0', ['new', 'later']],
    ['?last=1', ['old', 'new', 'later']],
    ['?last=1&readConcern=majority', ['old', 'new', 'later']],
  ] as const) {
    it(`precedes an append during the master's leadership check with ${query}`, async (t) => {
      const { master, secondaries } = await startCluster(t, {
        master: { UNHEALTHY_AFTER_MISSES: 100 },
      });
      await append(master, { message: 'old', w: 3 });
      for (const node of secondaries) node.pause();
      const tail = follow(t, master, '', query);
      await awaitHeaders(tail);
      await append(master, { message: 'new', w: 1 });
      for (const node of secondaries) node.resume();
      await untilHealth(master, { status: 'ok' });
      await append(master, { message: 'later', w: 3 });
      await waitFor('the last message', () => tail.messages.includes('later'));
      assert.deepEqual(tail.messages, expected);
    });
  }

  it('precedes messages appended before the master has contacted a new node', async (t) => {
    const node = await serveSecondary(t);
    const old = stamped(Date.now() - 1000, 'A', 'B');
    const none = follow(t, node, '', '?last=0');
    const one = follow(t, node, '', '?last=1&readConcern=majority');
    await Promise.all([none, one].map(awaitHeaders));
    node.feed(1, 1, [], { ...old, epochs: [FIRST], committed: 4 });
    node.feed(1, 3, [], stamped(Date.now(), 'C', 'D'));
    node.feed(1, 5, [], { ...stamped(Date.now(), 'E'), committed: 5 });
    await waitFor('both tails', () => none.lastId !== '' && one.lastId !== '');
    node.feed(1, 6, [], { ...stamped(Date.now(), 'F'), committed: 6 });
    await waitFor('the last message', () => [none, one].every((x) => x.messages.includes('F')));
    assert.deepEqual(none.messages, ['C', 'D', 'E', 'F']);
    assert.deepEqual(one.messages, ['B', 'C', 'D', 'E', 'F']);
  });

  it('follows the stored entries whose commit the node learns after the request', async (t) => {
    const node = await serveSecondary(t);
    node.feed(1, 1, ['A'], { epochs: [FIRST], committed: 1 });
    node.feed(1, 2, ['B', 'C'], { committed: 1 });
    const tail = follow(t, node, '', '?last=1&readConcern=majority');
    await waitFor('the request', () => node.requestedPaths.length > 0);
    node.feed(1, 4, ['D'], { committed: 4 });
    await waitFor('the last message', () => tail.messages.includes('D'));
    assert.deepEqual(tail.messages, ['C', 'D']);
  });

  for (const query of ['?last=0', '?last=0&readConcern=majority']) {
    it(`is reset if a failover truncates entries that the node has not received, with ${query}`, async (t) => {
      const node = await serveSecondary(t);
      node.feed(1, 1, ['A'], { epochs: [FIRST], committed: 1, completeFrom: 4 });
      const tail = follow(t, node, '', query);
      await waitFor('the position', () => tail.lastId === '4');
      node.feed(2, 2, ['B', 'x', 'y', 'z'], { epochs: failoverAt(3), committed: 5 });
      await waitFor('the last message', () => tail.messages.includes('z'));
      assert.deepEqual(tail.resets, [{ from: 3, logId: 'L', reason: 'cut' }]);
      assert.deepEqual(tail.messages, ['x', 'y', 'z']);
    });
  }

  it('is not reset by a failover that keeps the entries before it', async (t) => {
    const node = await serveSecondary(t);
    node.feed(1, 1, ['A'], { epochs: [FIRST], committed: 3 });
    const tail = follow(t, node, '', '?last=0');
    await waitFor('the position', () => tail.lastId === '3');
    node.feed(2, 2, ['B', 'C', 'x'], { epochs: failoverAt(4), committed: 4 });
    await tail.until(1);
    assert.deepEqual([tail.resets, tail.messages], [[], ['x']]);
  });

  it('precedes the replacements of uncommitted entries older than `since`', async (t) => {
    const node = await serveSecondary(t);
    node.feed(1, 1, [], { ...stamped(10, 'A', 'B', 'C'), epochs: [FIRST], committed: 1 });
    const tail = follow(t, node, '', '?since=1970-01-01T00:00:00.020Z&readConcern=majority');
    await awaitHeaders(tail);
    node.feed(2, 2, [], { ...stamped(30, 'x', 'y', 'z'), epochs: failoverAt(2), committed: 4 });
    await waitFor('the last message', () => tail.messages.includes('z'));
    assert.deepEqual(tail.messages, ['x', 'y', 'z']);
  });
});
