/** `before` at a secondary that lags, with conditional requests, and on a tail. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { serveSecondary } from '../../../../../harness/server/replication/secondary-server.ts';
import { request } from '../../../../../harness/support/http/client.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';

const FIRST = { epoch: 1, writer: '', firstSeq: 1 };
const NO_WAIT = { prefer: 'wait=0' };

/** A secondary that has 3 of the master's 9 entries. */
async function serveLagging(t: TestContext) {
  const node = await serveSecondary(t);
  node.feed(1, 1, ['a', 'b', 'c'], { epochs: [FIRST], committed: 9, completeFrom: 9 });
  const get = (query: string, headers = {}) =>
    request(`${node.url}/messages?${query}`, { headers });
  return { ...node, get };
}

describe('`before` at a secondary that lags', () => {
  it('serves a `last` page that the node has, without waiting for the rest of the log', async (t) => {
    const node = await serveLagging(t);
    assert.deepEqual((await node.get('last=2&before=4', NO_WAIT)).body, ['b', 'c']);
  });

  it('returns 503 for a `last` page that the node lacks, instead of older messages', async (t) => {
    const node = await serveLagging(t);
    const { status, body } = await node.get('last=2&before=6', NO_WAIT);
    assert.deepEqual([status, body.type, body.minSeq], [503, '/problems/not-caught-up', 5]);
  });

  it('serves that page as soon as its entries have arrived', async (t) => {
    const node = await serveLagging(t);
    const page = node.get('last=2&before=6', { prefer: 'wait=600' });
    await waitFor('the request', () => node.requestedPaths.length > 0);
    node.feed(1, 4, ['d', 'e']);
    assert.deepEqual((await page).body, ['d', 'e']);
  });

  it("returns the node's own messages without `last`", async (t) => {
    const node = await serveLagging(t);
    assert.deepEqual((await node.get('from=2&before=6')).body, ['b', 'c']);
  });
});

describe('`before`', () => {
  it('gives a page an ETag that survives appends, and that no other page has', async (t) => {
    const node = await serveLagging(t);
    const etag = (await node.get('last=2&before=4')).headers.get('etag');
    node.feed(1, 4, ['d']);
    const revalidate = async (query: string) =>
      (await node.get(query, { 'if-none-match': etag })).status;
    assert.equal(await revalidate('last=2&before=4'), 304);
    assert.equal(await revalidate('last=2&before=5'), 200);
  });

  it('gets 400 on a tail', async (t) => {
    const node = await serveLagging(t);
    const { status, body } = await node.get('before=2', { accept: 'text/event-stream' });
    assert.equal(status, 400);
    assert.match(body.detail, /^'before' applies to lists and NDJSON/);
  });
});
