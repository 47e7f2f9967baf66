/** Majority reads, many concurrent tails, and closing tails on shutdown. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { mustAppend, put, request } from '../../harness/support/http/client.ts';
import { follow, watch } from '../../harness/support/http/events.ts';
import { ENDLESS_DRAIN, stopWithoutDrain } from '../../harness/support/nodes/drain.ts';
import { startCluster } from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';

describe('readConcern=majority', () => {
  it('returns only entries that a majority stores, on every node', async (t) => {
    const { master, secondaries, s1 } = await startCluster(t);
    const nodes = [master, ...secondaries];
    const query = 'readConcern=majority';
    await mustAppend(master, { messages: ['a', 'b'], w: 'all' });
    for (const { url } of nodes) {
      const { body, headers } = await request(`${url}/messages?${query}&minSeq=2`);
      assert.deepEqual([body, headers.get('log-committed')], [['a', 'b'], '2']);
    }
    for (const { url } of secondaries) await put(`${url}/faults`, { delayMs: 600_000 });
    const tails = nodes.map(({ url }) => watch(t, `${url}/messages?${query}`));
    await mustAppend(master, { message: 'c', w: 1 });
    const { headers } = await request(`${master.url}/messages/3`);
    assert.equal(headers.get('log-committed'), '2');
    const early = await request(`${master.url}/messages/3?${query}`);
    assert.deepEqual([early.status, early.headers.get('log-committed')], [404, '2']);
    assert.match(early.body.detail, /2 are known to be committed/);
    for (const tail of tails) assert.deepEqual((await tail.until(2)).messages, ['a', 'b']);
    await put(`${s1.url}/faults`, { delayMs: 0 });
    for (const tail of tails.slice(0, 2)) {
      assert.deepEqual((await tail.until(3)).messages, ['a', 'b', 'c']);
    }
    assert.equal((await request(`${master.url}/messages/3?${query}`)).status, 200);
    const last = await request(`${secondaries[1]?.url}/messages?${query}`);
    assert.deepEqual([last.body, last.headers.get('log-length')], [['a', 'b'], '2']);
  });
});

describe('a node with tails', () => {
  it('closes every tail and health stream on shutdown', async (t) => {
    const { master, secondaries } = await processes.startCluster(t, {
      count: 1,
      master: ENDLESS_DRAIN,
      secondary: ENDLESS_DRAIN,
    });
    const nodes = [master, ...secondaries];
    const tails = nodes.map((node) => follow(t, node));
    const watched = watch(t, `${master.url}/health`);
    await mustAppend(master, { message: 'a' });
    for (const tail of [...tails, watched]) await tail.until(1);
    await Promise.all(nodes.map(stopWithoutDrain));
    for (const tail of [...tails, watched]) await tail.closed();
  });

  it('keeps 200 tails in sync with a fast-growing log', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const tails = range(1, 200).map(() => follow(t, master));
    await waitFor('all tails to connect', () => tails.every(({ status }) => status === 200));
    // Each batch exceeds what a response buffers, so every tail has to wait for its socket.
    const texts = range(1, 50).map((i) => `m${i}`.padEnd(1500));
    for (const _ of range(1, 4)) await mustAppend(master, { messages: texts, w: 1 });
    for (const tail of tails) assert.deepEqual((await tail.until(200)).seqs, range(1, 200));
  });
});
