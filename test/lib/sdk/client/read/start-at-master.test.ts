/** A linearizable read starts at the master, wherever that is listed. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { startFakeMembers } from '../../../../../harness/sdk/client/fake-members.ts';
import {
  clientOf,
  collected,
  disableHedging,
  fakeNode,
} from '../../../../../harness/sdk/client/support.ts';
import { holdTimers } from '../../../../../harness/support/time.ts';
import type { ReplicatedLogClient } from '../../../../../src/client.ts';
import { READ_SEARCH_MS } from '../../../../../src/lib/sdk/client/routing/node-pool.ts';

const READS: Record<string, (client: ReplicatedLogClient) => Promise<unknown>> = {
  read: (client) => client.read(),
  readAll: (client) => collected(client.readAll()),
  readCurrent: (client) => collected(client.readCurrent({ tags: ['x'] })),
  get: (client) => client.get(1),
  decide: (client) => client.decide({ tags: ['x'], readConcern: 'linearizable' }, () => null),
};

/** Neither the search nor a read gives up on a slow machine. */
async function start(t: TestContext) {
  disableHedging(t);
  holdTimers(t, READ_SEARCH_MS);
  const members = await startFakeMembers(t);
  return { members, client: clientOf(members.nodes) };
}

describe('a linearizable read', () => {
  for (const [name, read] of Object.entries(READS)) {
    it(`by ${name} starts at the master`, async (t) => {
      const { members, client } = await start(t);
      await read(client);
      assert.deepEqual(members.readsAt, ['c']);
    });
  }

  it('follows a new master after one read at the former one', async (t) => {
    const { members, client } = await start(t);
    await client.read();
    members.elect('b');
    for (let count = 0; count < 3; count += 1) await client.read();
    assert.deepEqual(members.readsAt, ['c', 'c', 'b', 'b']);
  });

  it('searches for the master only once while the epoch stays', async (t) => {
    const { members, client } = await start(t);
    for (let count = 0; count < 3; count += 1) await client.read();
    assert.equal(members.nodes[2]?.seen.filter(({ url }) => url === '/health').length, 1);
  });

  it('leaves other reads at the first node', async (t) => {
    const { members, client } = await start(t);
    await client.read();
    await client.read({ readConcern: 'majority' });
    assert.deepEqual(members.readsAt, ['c', 'a']);
  });

  it('is aborted while it waits for the search of another read', async (t) => {
    holdTimers(t, READ_SEARCH_MS);
    const nodes = [await fakeNode(t, () => {}), await fakeNode(t, () => {})];
    const [end, abort] = [new AbortController(), new AbortController()];
    const client = clientOf(nodes, { signal: end.signal });
    const first = assert.rejects(client.read());
    const second = client.read({ signal: abort.signal });
    abort.abort(new Error('enough'));
    await assert.rejects(second, /enough/);
    end.abort();
    await first;
  });
});
