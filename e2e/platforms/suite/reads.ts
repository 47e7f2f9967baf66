/** Reads that share a request give the same results and errors as single reads. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { ReplicatedLogClient } from 'replicated-log';
import { fillForReads, readConcurrently, readSingly } from '../../../harness/support/read-kinds.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { check, start } from './support.ts';

/** Starts a filled log, and counts the calls of `fetch`. */
async function startCounted(t: TestContext) {
  const { client, url } = await start(t);
  await fillForReads(client);
  const connect = () => new ReplicatedLogClient({ nodes: [url] });
  const expected = await readSingly(connect);
  const counts = { gets: 0, posts: 0 };
  const original = fetch;
  const countedFetch = (...[to, init]: Parameters<typeof fetch>) => {
    if (String(to).startsWith(url)) counts[init?.method === 'POST' ? 'posts' : 'gets'] += 1;
    return original(to, init);
  };
  globalThis.fetch = countedFetch;
  t.after(() => {
    globalThis.fetch = original;
  });
  return { log: connect(), expected, counts };
}

check('concurrent reads share a request, and agree with single reads', async (t) => {
  const { log, expected, counts } = await startCounted(t);
  // The first responses show that the server is a node.
  assert.deepEqual(await readConcurrently(log), expected);
  const unsharedGets = counts.gets;
  counts.gets = 0;
  assert.deepEqual(await readConcurrently(log), expected);
  assert(counts.posts > 0 && counts.gets < unsharedGets / 2, JSON.stringify(counts));
});

check('steady reads use a stream, and agree with single reads', async (t) => {
  const { log, expected, counts } = await startCounted(t);
  const countFetches = () => counts.gets + counts.posts;
  await waitFor('a read that needs no fetch', async () => {
    for (let left = 200; left > 0; left -= 1) {
      const before = countFetches();
      assert.deepEqual(await log.get(3), expected['an entry']);
      if (countFetches() === before) return true;
    }
    return false;
  });
  assert.deepEqual(await readConcurrently(log), expected);
});
