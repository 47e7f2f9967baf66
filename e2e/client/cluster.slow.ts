/** The client against real nodes that crash, restart, lag and lose acks. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { FaultyProxy } from '../../harness/chaos/clusters/proxy.ts';
import {
  clientOf,
  collected,
  RecordedTail,
  seqsOf,
  validateResponses,
} from '../../harness/sdk/client/support.ts';
import { setFaults } from '../../harness/support/http/client.ts';
import {
  FAST,
  startCluster,
  startMaster,
  startRecovered,
  startSecondary,
} from '../../harness/support/nodes/local.ts';
import { range } from '../../harness/support/range.ts';
import { waitFor } from '../../harness/support/wait.ts';

validateResponses();

describe('a client of real nodes', () => {
  it('discovers the master, then appends, reads, and reports acks and health', async (t) => {
    const { master, s1, s2 } = await startCluster(t);
    const client = clientOf([s1, s2, master]);
    const one = await client.append('a');
    assert.deepEqual([one.seq, one.count, one.w, one.isDuplicate], [1, 1, 3, false]);
    assert.deepEqual(
      [one.status, one.acked, one.pending],
      ['acknowledged', ['master', 's1', 's2'], []],
    );
    const batch = await client.append(['b', 'c "quoted" ß 😀'], {
      w: 'majority',
      key: 'say "b\\c"',
    });
    assert.deepEqual([batch.seq, batch.count, client.lastWritten], [2, 2, 3]);
    const again = await client.append(['b', 'c "quoted" ß 😀'], { key: 'say "b\\c"' });
    assert.deepEqual([again.seq, again.count, again.isDuplicate], [2, 2, true]);
    const { messages, length, epoch } = await client.read();
    assert.deepEqual([messages, length, epoch], [['a', 'b', 'c "quoted" ß 😀'], 3, 1]);
    assert.deepEqual((await client.read({ from: 2, limit: 1 })).messages, ['b']);
    assert.equal((await client.get(2)).message, 'b');
    const withAcks = await client.get(2, { w: 'all' });
    assert.deepEqual(
      [withAcks.message, withAcks.status, withAcks.acked.length],
      ['b', 'acknowledged', 3],
    );
    const entries = await collected(client.readAll({ afterMyWrites: true }));
    assert.deepEqual(seqsOf(entries), [1, 2, 3]);
    assert.equal((await collected(client.readAll({ from: 2, limit: 1 }))).length, 1);
    assert.deepEqual(await collected(client.readAll({ from: 9 })), []);
    const [ofMaster, ofFirst] = [await client.health(master.url), await client.health()];
    assert(ofMaster.role === 'master' && ofFirst.role === 'secondary');
    assert.deepEqual([ofMaster.secondaries.length, ofFirst.nodeId], [2, 's1']);
  });

  it('throws a ProblemError with the problem name of each rejection', async (t) => {
    const { master, secondaries } = await startCluster(t, { count: 1 });
    const client = clientOf([...secondaries, master]);
    await client.append('a', { key: 'k' });
    await assert.rejects(client.append('b', { key: 'k' }), { problem: 'idempotency-key-reused' });
    await assert.rejects(client.get(9), { problem: 'not-found' });
    await assert.rejects(client.get(9, { w: 1 }), { problem: 'not-found' });
    await assert.rejects(client.tail({ from: 0.5 }).next(), { problem: 'bad-range' });
    await assert.rejects(client.read({ minSeq: 9, waitMs: 0 }), { problem: 'not-caught-up' });
    for (const urls of [secondaries, [...secondaries, ...secondaries]]) {
      await assert.rejects(clientOf(urls).append('c'), { problem: 'method-not-allowed' });
    }
  });

  it('authenticates with its token, and gets 401 without one', async (t) => {
    const API_TOKEN = 'the-token-of-the-clients';
    const nodes = await startCluster(t, {
      count: 1,
      master: { API_TOKEN },
      secondary: { API_TOKEN },
    });
    const all = [nodes.master, ...nodes.secondaries];
    const client = clientOf(all, { token: API_TOKEN });
    await client.append('a');
    assert.deepEqual((await client.read()).messages, ['a']);
    const anonymous = clientOf(all);
    await assert.rejects(anonymous.append('b'), { problem: 'unauthorized', status: 401 });
    await assert.rejects(anonymous.read(), { problem: 'unauthorized' });
    await assert.rejects(anonymous.tail().next(), { problem: 'unauthorized' });
    assert.equal((await anonymous.health()).length, 1);
  });

  it('reads its own writes on a node that lags', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1 });
    const delayed = { delayMs: 600_000 };
    await setFaults(s1, delayed);
    const client = clientOf([s1, master]);
    await client.append('mine', { w: 1 });
    // Without the secondary, nothing is committed.
    const local = { readConcern: 'local' } as const;
    assert.deepEqual((await client.read(local)).messages, []);
    const reading = client.read({ ...local, afterMyWrites: true });
    await setFaults(s1, { delayMs: 0 });
    assert.deepEqual((await reading).messages, ['mine']);
    await setFaults(s1, delayed);
    await client.append('also mine', { w: 1 });
    // With `waitMs: 0` the secondary rejects at once, so the read fails over to the master.
    const now = await client.read({ ...local, afterMyWrites: true, waitMs: 0 });
    assert.deepEqual(now.messages, ['mine', 'also mine']);
  });

  it('stores and acknowledges every append once across a master crash', async (t) => {
    const { master, secondaries, s1, s2 } = await startCluster(t);
    const client = clientOf([s1, s2, master]);
    await client.append('before');
    // With one secondary paused, all these appends are pending when the master is killed.
    s2.pause();
    const texts = range(1, 10).map((number) => `m${number}`);
    const appends = texts.map((text) => client.append(text, { w: 3 }));
    await waitFor(
      's1 to store all appends',
      async () => (await client.health(s1.url)).length === 11,
    );
    await master.stop('SIGKILL');
    s2.resume();
    const ports = secondaries.map(({ port }) => port);
    await startMaster(t, ports, { ...FAST, PORT: master.port });
    const receipts = await Promise.all(appends);
    for (const receipt of receipts)
      assert.deepEqual([receipt.epoch, receipt.isDuplicate], [1, true]);
    const last = await client.append('after');
    assert.deepEqual([last.seq, last.epoch], [12, 2]);
    const { messages } = await client.read();
    assert.deepEqual([...messages].sort(), ['after', 'before', ...texts].sort());
  });

  it('rediscovers the master after it restarts at another address', async (t) => {
    const { master, secondaries } = await startCluster(t);
    const spare = await startSecondary(t, { NODE_ID: 'spare' });
    const client = clientOf([master, spare, ...secondaries]);
    await client.append('a');
    await master.stop();
    await spare.stop();
    const appending = client.append('b');
    const ports = secondaries.map(({ port }) => port);
    // The master and a secondary swap addresses.
    await startSecondary(t, { NODE_ID: 'other', PORT: master.port });
    await startMaster(t, ports, { ...FAST, PORT: spare.port });
    assert.deepEqual((({ seq, epoch }) => [seq, epoch])(await appending), [2, 2]);
  });

  it('fails a tail and reads over from a secondary that is partitioned from the master', async (t) => {
    const [s1, s2] = await Promise.all(
      ['s1', 's2'].map((NODE_ID) => startSecondary(t, { NODE_ID })),
    );
    assert(s1 && s2);
    const link = await new FaultyProxy(s1.port).listen();
    const master = await startRecovered(t, [link.port, s2.port], FAST);
    t.after(() => link.close());
    const writer = clientOf([master]);
    const reader = clientOf([s1, s2], { tailCheckMs: 150 });
    const tail = new RecordedTail(t, reader);
    await writer.append(['a', 'b']);
    await tail.until(2);
    link.inject('cut');
    await writer.append(['c', 'd'], { w: 2 });
    // The first node times out waiting for `minSeq`, and the second serves the read.
    const other = clientOf([s1, s2]);
    assert.equal((await other.read({ minSeq: 4, waitMs: 1000 })).length, 4);
    await tail.until(4);
    assert.deepEqual([tail.seqs, tail.error], [range(1, 4), undefined]);
    assert.equal((await reader.health(s1.url)).length, 2);
    const page = await reader.read({ readConcern: 'local' });
    assert.equal(page.length, 4, 'reads also move to the node that is ahead');
  });
});
