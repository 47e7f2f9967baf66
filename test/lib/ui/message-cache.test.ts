/** How the web UI loads and searches messages if the log is damaged, or a response is incomplete. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { range } from '../../../harness/support/range.ts';
import { healthOf, openPage } from '../../../harness/ui/page.ts';

const HEALTH = { nodeId: 's1', logId: 'L', epoch: 1, start: 1, length: 9, status: 'ok' };
const PROBLEM = {
  type: '/problems/log-damaged',
  title: 'A part of the log is damaged on this node',
  detail: 'seq 4 to 6',
};

/** Loads the cache module with a node that cannot read seq 4 to 6 until `repair` is called. */
async function open() {
  const requests: string[] = [];
  let isRepaired = false;
  const fetch = async (url: string) => {
    const { searchParams } = new URL(url);
    const from = Number(searchParams.get('from') ?? 1);
    const to = from + Number(searchParams.get('limit') ?? 9) - 1;
    requests.push(`${from}-${to}`);
    if (!isRepaired && from <= 6 && to >= 4) return Response.json(PROBLEM, { status: 503 });
    const seqs = range(1, 9).slice(from - 1, to);
    return new Response(seqs.map((seq) => `data: {"seq":${seq},"message":"m"}\n\n`).join(''));
  };
  const load = openPage({ cluster: 'fixed' }, { fetch });
  const cluster = await load('data/cluster.js');
  const cache = await load('data/message-cache.js');
  cluster.applyHealth(healthOf({ ...HEALTH, damaged: [{ from: 4, to: 6 }] }));
  const repair = () => {
    isRepaired = true;
    cluster.applyHealth(healthOf(HEALTH));
  };
  return { requests, cache, repair };
}

describe('the web UI at a node with a damaged range', () => {
  it('loads the messages around the range, and the range after its repair', async () => {
    const { requests, cache, repair } = await open();
    while (await cache.loadMessages(1, 9));
    assert.deepEqual(requests, ['1-3', '7-9']);
    assert.deepEqual(range(1, 9).filter(cache.isDamaged), [4, 5, 6]);

    repair();
    while (await cache.loadMessages(1, 9));
    assert.deepEqual(requests.slice(2), ['4-6']);
    assert.deepEqual([cache.messageCache.size, cache.isDamaged(5)], [9, false]);
  });

  it("fails a search with the node's problem instead of skipping the range", async () => {
    const { cache } = await open();
    const search = cache.searchLog('m', new AbortController().signal, () => assert.fail());
    await assert.rejects(search, { status: 503, message: `${PROBLEM.title}: seq 4 to 6` });
  });
});

it('the web UI rejects NDJSON that ends before its Log-Last-Seq', async () => {
  for (const body of ['', '{"seq":1,"message":"m"}\n', '{"seq":2,"mess']) {
    const fetch = async () => new Response(body, { headers: { 'log-last-seq': '2' } });
    const cache = await openPage({ cluster: 'fixed' }, { fetch })('data/message-cache.js');
    await assert.rejects(
      cache.eachMessage('tags=a', () => {}),
      /interrupted/,
    );
  }
});
