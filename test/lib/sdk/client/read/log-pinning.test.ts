/**
 * After an append, the client does not read from a different log that a stale node may still have.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  collected,
  disableHedging,
  fakeNode,
  json,
  RECEIPT,
  validateResponses,
} from '../../../../../harness/sdk/client/support.ts';
import { append, replicate } from '../../../../../harness/support/http/client.ts';
import { startRecovered, startSecondary } from '../../../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../../../../src/client.ts';

validateResponses();

/** Only a local read is served by a node that has no master. */
const LOCAL = { readConcern: 'local' } as const;

it('reads its own writes only from nodes with the same log id', async (t) => {
  disableHedging(t);
  const [old, master] = await Promise.all([startSecondary(t), startRecovered(t, [])]);
  const frame = { logId: 'before', epoch: 1, from: 1, messages: ['old 1', 'old 2'] };
  assert.equal((await replicate(old, [frame])).status, 200);
  assert.equal((await append(master, { message: 'new 1' })).status, 201);
  const nodes = [old.url, master.url];
  const client = new ReplicatedLogClient({ nodes, backoffBaseMs: 10 });
  assert.equal(
    (await client.get(1, LOCAL)).message,
    'old 1',
    'the client is not pinned before its first append',
  );
  assert.equal((await client.append('new 2')).seq, 2);
  for (const round of ['at once', 'again']) {
    assert.equal((await client.get(2, LOCAL)).message, 'new 2', round);
    assert.equal((await client.get(2)).message, 'new 2', round);
    assert.equal((await client.get(2, { w: 1 })).message, 'new 2', round);
    assert.deepEqual((await client.read({ afterMyWrites: true })).messages, ['new 1', 'new 2']);
    const [entry, ...more] = await collected(client.readAll({ afterMyWrites: true, from: 2 }));
    assert.deepEqual([entry?.seq, entry?.message, more], [2, 'new 2', []]);
  }

  await master.stop();
  const otherLogError = {
    name: 'NoAnswerError',
    message: /has a different log \(before\); expected /,
  };
  assert.deepEqual(
    (await client.read(LOCAL)).messages,
    ['old 1', 'old 2'],
    'a local read accepts any log',
  );
  await assert.rejects(client.get(2, LOCAL), otherLogError);
  assert.equal((await client.get(2, LOCAL)).message, 'old 2', 'the error has unpinned the log');
});

const CALLS: Record<string, (client: ReplicatedLogClient) => Promise<unknown>> = {
  'an entry': (client) => client.get(1),
  'an entry beyond the end': (client) =>
    client.get(3).catch((error) => assert.equal(error.problem, 'not-found', error)),
  'a local entry': (client) => client.get(1, LOCAL),
  'the acks of an entry': (client) => client.get(1, { w: 1 }),
  'a page': (client) => client.read({ afterMyWrites: true, waitMs: 0 }),
  'all entries': (client) => collected(client.readAll({ afterMyWrites: true, waitMs: 0 })),
};

for (const [name, call] of Object.entries(CALLS)) {
  it(`throws once when the log is replaced, then unpins it, on reading ${name}`, async (t) => {
    const [before, after] = await Promise.all([startRecovered(t, []), startRecovered(t, [])]);
    const client = new ReplicatedLogClient({ nodes: [before.url, after.url], backoffBaseMs: 10 });
    await client.append(['a', 'b', 'c']);
    assert.equal(client.lastWritten, 3);
    await before.stop();
    assert.equal((await append(after, { message: 'new' })).status, 201);
    await assert.rejects(call(client), { name: 'NoAnswerError', message: /has a different log/ });
    assert.equal(client.lastWritten, 0);
    await call(client);
  });
}

it('stays pinned to the log of its latest append when an earlier read finds a different log', async (t) => {
  const reads: (() => void)[] = [];
  const { client } = await fakeNode(t, (res, { method }, index) => {
    const log = { 'log-id': index === 0 ? 'L' : 'M' };
    if (method === 'POST') return json(res, 201, RECEIPT, log);
    reads.push(() => json(res, 200, { seq: 1, message: 'a' }, log));
  });
  await client.append('a');
  const reading = assert.rejects(client.get(1), /has a different log \(M\); expected L/);
  await waitFor('the read', () => reads.length > 0);
  await client.append('b');
  reads[0]?.();
  await reading;
  assert.equal(client.lastWritten, 1);
});

it('accepts receipts and entries without Log-Id, as from a mock', async (t) => {
  const { client } = await fakeNode(t, (res, { method }, index) => {
    if (method === 'GET') json(res, 200, { seq: 3, message: 'c' });
    else json(res, 201, { ...RECEIPT, seq: 3 - index }, index === 0 ? { 'log-id': 'L' } : {});
  });
  await client.append('c');
  assert.deepEqual(await client.get(3), { seq: 3, message: 'c' });
  await client.append('b');
  assert.equal(client.lastWritten, 3);
});
