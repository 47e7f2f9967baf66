/** Read concerns, `last=N`, many concurrent tails, and closing tails on shutdown. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  assertStatus,
  mustAppend,
  put,
  request,
  setFaults,
  untilHealth,
} from '../../harness/support/http/client.ts';
import { follow, watch } from '../../harness/support/http/events.ts';
import { ENDLESS_DRAIN, stopWithoutDrain } from '../../harness/support/nodes/drain.ts';
import {
  FAST,
  startCluster,
  startElected,
  startRecovered,
} from '../../harness/support/nodes/local.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { SHORT_ELECTION_TIMEOUT } from '../../harness/support/nodes/timeouts.ts';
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

  it('returns another entry at `minSeq` if a new master has truncated an append with w=1', async (t) => {
    const { master: old, s1, s2 } = await startCluster(t, { master: { FAULT_INJECTION: true } });
    await mustAppend(old, { message: 'a' });
    await setFaults(old, { partitionMs: 600_000 });
    await mustAppend(old, { message: 'lost', w: 1 });
    await old.stop('SIGKILL');
    const master = await startRecovered(t, [s1.port, s2.port], FAST);
    await mustAppend(master, { message: 'b' });
    const { body } = await request(`${master.url}/messages?readConcern=majority&minSeq=2`);
    assert.deepEqual(body, ['a', 'b']);
  });
});

describe('readConcern=linearizable with a fixed master', () => {
  it('gets 400 at a secondary, and 503 at a read replica', async (t) => {
    const { master, s1 } = await processes.startCluster(t, { count: 1 });
    const replica = await processes.startSecondary(t, { JOIN: master.url });
    await mustAppend(master, { message: 'a' });
    await untilHealth(replica, { length: 1 });
    const path = '/messages?readConcern=linearizable';
    assert.deepEqual((await request(master.url + path)).body, ['a']);
    await assertStatus('400 bad-request', request(s1.url + path));
    await assertStatus('503 not-linearizable', request(replica.url + path));
  });
});

describe('last=N', () => {
  it('misses an append that a lagging member does not know to be committed, unless it has `minSeq` or `linearizable`', async (t) => {
    const [, master, lagging, other] = await startElected(t);
    const readLast = (query = '') => request(`${lagging.url}/messages?last=1${query}`);
    await mustAppend(master, { message: 'a', w: 3 });
    for (const member of [lagging, other]) await setFaults(member, { delayMs: 600_000 });
    await mustAppend(master, { message: 'b', w: 1 });
    const currentReads = ['&minSeq=2', '&readConcern=linearizable'].map(readLast);
    assert.deepEqual((await readLast()).body, ['a']);
    for (const member of [lagging, other]) await setFaults(member, { delayMs: 0 });
    for (const { body } of await Promise.all(currentReads)) assert.deepEqual(body, ['b']);
  });

  it('waits at a lagging secondary for the entries that the master has reported as committed', async (t) => {
    const { master, s2 } = await startCluster(t);
    const readLast = (prefer: string) =>
      request(`${s2.url}/messages?last=1`, { headers: { prefer } });
    await mustAppend(master, { message: 'a' });
    await setFaults(s2, { delayMs: 600_000 });
    await mustAppend(master, { message: 'b', w: 2 });
    await waitFor('the next heartbeat', async () => (await readLast('wait=0')).status === 503);
    const waiting = readLast('wait=20');
    await setFaults(s2, { delayMs: 0 });
    assert.deepEqual((await waiting).body, ['b']);
  });

  it('is stale at a partitioned fixed master that has been replaced', async (t) => {
    const {
      master: old,
      s1,
      s2,
    } = await startCluster(t, {
      master: { FAULT_INJECTION: true, HEARTBEAT_TIMEOUT_MS: 1000 },
    });
    await mustAppend(old, { message: 'a' });
    await setFaults(old, { partitionMs: 600_000 });
    await mustAppend(await startRecovered(t, [s1.port, s2.port], FAST), { message: 'b' });
    assert.deepEqual((await request(`${old.url}/messages?last=1`)).body, ['a']);
  });

  it('gets 503 at a partitioned elected master, where a tail waits', async (t) => {
    const [, master] = await startElected(t, SHORT_ELECTION_TIMEOUT);
    await mustAppend(master, { message: 'a', w: 3 });
    await setFaults(master, { partitionMs: 600_000 });
    const url = `${master.url}/messages?last=1`;
    const tail = watch(t, url);
    await assertStatus('503 not-caught-up', request(url, { headers: { prefer: 'wait=1' } }));
    await waitFor('the headers of the tail', () => tail.status === 200);
    assert.deepEqual(tail.messages, []);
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
