/** How the web UI keeps the matches of a tag filter up to date. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { range } from '../../../harness/support/range.ts';
import { healthOf, openPage } from '../../../harness/ui/page.ts';

/** Filters the log of a fake node, in which every even seq matches. */
async function open() {
  const node = { nodeId: 's1', logId: 'L', epoch: 1, start: 1, length: 0, status: 'ok' };
  const requests: string[] = [];
  const failures: number[] = [];
  const fetch = async (url: string) => {
    const { search, searchParams: query } = new URL(url);
    requests.push(search.slice(1).replace('tags=a&', ''));
    const status = failures.shift();
    if (status !== undefined)
      return Response.json({ type: '/problems/any', title: 'Rejected' }, { status });
    const all = range(1, node.length).filter((seq) => seq % 2 === 0 && seq >= node.start);
    const seqs = query.has('last')
      ? all.slice(-Number(query.get('last')))
      : all.filter((seq) => seq >= Number(query.get('from'))).slice(0, Number(query.get('limit')));
    const body = seqs.map((seq) => `{"seq":${seq},"message":"e${node.epoch}"}\n`).join('');
    return new Response(body, { headers: { 'log-position': `${node.length}-x` } });
  };
  const load = openPage({ cluster: 'fixed' }, { fetch });
  const { applyHealth } = await load('data/cluster.js');
  const { invalidateCache } = await load('data/message-cache.js');
  const { FilteredLog } = await load('data/tag-filter.js');
  const log = new FilteredLog([['a']]);
  /** Changes the node, and returns the requests that the filter then sends. */
  const change = async (changes: Partial<typeof node>) => {
    applyHealth(healthOf({ ...Object.assign(node, changes) }));
    invalidateCache();
    if (log.isBehind) await log.load();
    return requests.splice(0);
  };
  return { log, change, failures, seqs: () => log.matches.map(({ seq }) => seq) };
}

describe('a tag filter of the web UI', () => {
  it('fetches only new matches, and skips to the newest 500 if it falls behind', async () => {
    const { log, change, seqs } = await open();
    assert.deepEqual(await change({ length: 5 }), ['last=501']);
    assert.deepEqual(await change({}), []);
    assert.deepEqual(await change({ length: 7 }), ['from=6&limit=500']);
    assert.deepEqual([seqs(), log.hasOlder], [[2, 4, 6], false]);
    assert.deepEqual(await change({ length: 9000 }), ['from=8&limit=500', 'last=501']);
    assert.deepEqual([seqs().length, seqs().at(-1), log.hasOlder], [500, 9000, true]);
  });

  it('drops trimmed matches, and reads all matches again after a failover', async () => {
    const { log, change, seqs } = await open();
    await change({ length: 8 });
    await change({ start: 4 });
    assert.deepEqual(seqs(), [4, 6, 8]);
    await change({ epoch: 2, length: 6 });
    assert.deepEqual([seqs(), log.matches[1]?.text], [[4, 6], 'e2']);
  });

  it('retries after a 503, but not after a 400', async () => {
    const { log, change, failures, seqs } = await open();
    failures.push(503);
    await change({ length: 2 });
    assert.equal(log.problem, 'Rejected');
    await change({});
    assert.deepEqual([seqs(), log.problem], [[2], '']);
    failures.push(400);
    await change({ length: 4 });
    assert.deepEqual(await change({ length: 6 }), []);
  });
});
