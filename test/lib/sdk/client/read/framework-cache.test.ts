/** Reads bypass the cache that a framework puts into `fetch`. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { clientOf, collected } from '../../../../../harness/sdk/client/support.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';

const realFetch = fetch;

async function start(t: TestContext) {
  const client = clientOf([await startRecovered(t, [])]);
  await client.append('a');
  return client;
}

describe("cache: 'no-store'", () => {
  it('is sent with every read', async (t) => {
    const client = await start(t);
    await client.createConsumer('jobs');
    const modes = new Set<unknown>();
    t.mock.method(globalThis, 'fetch', (url: string, init: RequestInit & { cache?: string }) => {
      modes.add(init.cache);
      return realFetch(url, init);
    });
    await client.read();
    await collected(client.readAll());
    await client.get(1);
    await client.get(1, { w: 1 });
    for await (const _ of client.tail()) break;
    await client.health();
    await client.members();
    await client.consumers();
    await client.consumer('jobs');
    await client.deadLetters('jobs');
    assert.deepEqual([...modes], ['no-store']);
  });
});
