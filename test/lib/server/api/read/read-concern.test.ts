/** Reading only committed entries: pages, NDJSON, single entries and tails. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import {
  type ServedSecondary,
  serveSecondary,
} from '../../../../../harness/server/replication/secondary-server.ts';
import { request } from '../../../../../harness/support/http/client.ts';
import { watch } from '../../../../../harness/support/http/events.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';

const MAJORITY = '/messages?readConcern=majority';
/** In `EPOCHS`, a later master has written everything from seq 3 on. */
const FIRST = { epoch: 1, writer: '', firstSeq: 1 };
const EPOCHS = [FIRST, { epoch: 2, writer: '', firstSeq: 3 }];

/** Serves a secondary with A to E, of which A and B are committed. */
async function serve(t: TestContext): Promise<ServedSecondary> {
  const node = await serveSecondary(t);
  node.feed(1, 1, ['A', 'B', 'C', 'D', 'E'], { epochs: [FIRST], committed: 2 });
  return node;
}

/** Advances the commit index with an empty frame. */
function commit(node: ServedSecondary, committed: number): void {
  node.feed(1, node.core.length + 1, [], { committed });
}

const read = ({ url }: ServedSecondary, path: string, headers = {}) =>
  request(url + path, { headers });

describe('readConcern=majority', () => {
  it('returns JSON and NDJSON pages up to the commit index', async (t) => {
    const node = await serve(t);
    const lines = { accept: 'application/x-ndjson' };
    const all = await read(node, '/messages');
    const committed = await read(node, MAJORITY);
    assert.deepEqual([all.body.join(''), committed.body.join('')], ['ABCDE', 'AB']);
    for (const { headers } of [all, committed]) {
      assert.deepEqual([headers.get('log-length'), headers.get('log-committed')], ['5', '2']);
    }
    const page = async (query: string) => (await read(node, `${MAJORITY}&${query}`)).body;
    assert.deepEqual([await page('from=2&limit=9'), await page('from=3')], [['B'], []]);
    const { body } = await read(node, `${MAJORITY}&from=2`, lines);
    assert.equal(body, '{"seq":2,"message":"B"}\n');
  });

  it('has different entity tags than a local read', async (t) => {
    const node = await serve(t);
    const fetchEtag = async (path: string) =>
      (await read(node, path)).headers.get('etag') as string;
    const local = await fetchEtag('/messages?limit=2');
    const majority = await fetchEtag('/messages?limit=2&readConcern=majority');
    assert.notEqual(local, majority);
    assert.equal(await fetchEtag('/messages?limit=2&readConcern=local'), local);
    const headers = { 'if-none-match': majority };
    const again = await read(node, '/messages?limit=2&readConcern=majority', headers);
    assert.deepEqual([again.status, again.headers.get('log-committed')], [304, '2']);
  });

  it('waits with `minSeq` until that seq is committed', async (t) => {
    const node = await serve(t);
    const path = `${MAJORITY}&minSeq=4`;
    const early = await read(node, path, { prefer: 'wait=0' });
    const { type, length, committed, minSeq } = early.body;
    assert.deepEqual([type, length, committed, minSeq], ['/problems/not-caught-up', 5, 2, 4]);
    assert.equal(early.headers.get('log-committed'), '2');
    const waiting = read(node, path, { prefer: 'wait=20' });
    commit(node, 3);
    commit(node, 4);
    const { body, headers } = await waiting;
    assert.deepEqual([body.join(''), headers.get('preference-applied')], ['ABCD', 'wait=20']);
    assert.equal((await read(node, '/messages?minSeq=5')).status, 200);
  });

  it('does not reset a tail when uncommitted entries are truncated', async (t) => {
    const node = await serve(t);
    const tail = await watch(t, node.url + MAJORITY).until(2);
    const all = await watch(t, `${node.url}/messages`).until(5);
    node.feed(2, 3, ['x', 'y', 'z'], { epochs: EPOCHS });
    node.feed(2, 6, ['F'], { committed: 5 });
    await tail.until(5);
    assert.deepEqual([tail.resets, tail.messages], [[], ['A', 'B', 'x', 'y', 'z']]);
    await all.untilLog(['A', 'B', 'x', 'y', 'z', 'F']);
    assert.deepEqual(all.resets, [{ from: 3, logId: 'L', reason: 'cut' }]);
  });

  it('waits for a client that resumes from a node with a higher commit index', async (t) => {
    const first = await serveSecondary(t);
    first.feed(2, 1, ['A', 'B', 'C', 'D', 'E'], { epochs: EPOCHS, committed: 5 });
    const { lastId } = await watch(t, first.url + MAJORITY).until(5);
    // This node has entries that an older master replicated to no other node.
    const stale = await serveSecondary(t);
    stale.feed(1, 1, ['A', 'B', 'c', 'd', 'e', 'f'], { epochs: [FIRST], committed: 2 });
    const tail = watch(t, stale.url + MAJORITY, { 'last-event-id': lastId });
    await waitFor('the headers', () => tail.status === 200);
    stale.feed(2, 3, ['C', 'D', 'E', 'F'], { epochs: EPOCHS, committed: 6 });
    await tail.until(1);
    assert.deepEqual([tail.resets, tail.messages], [[], ['F']]);
  });
});

describe('readConcern', () => {
  it('gets 400 for an unknown value, and for linearizable at a permanent secondary', async (t) => {
    const node = await serve(t);
    for (const path of ['/messages', '/messages/1']) {
      for (const value of ['', 'majorities', 'all', '1', 'linearizable']) {
        const { status, body, headers } = await read(node, `${path}?readConcern=${value}`);
        assert.deepEqual([status, body.type], [400, '/problems/bad-request'], value);
        if (value === 'linearizable') assert.match(body.detail, /send this read to the master/);
        assert.equal(headers.get('log-committed'), '2');
      }
    }
  });
});
