/** Reads of the web UI at a node whose log starts later than the node last reported. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { range } from '../../../harness/support/range.ts';
import { healthOf, openPage } from '../../../harness/ui/page.ts';

const TRIMMED = { type: '/problems/trimmed', title: 'Trimmed' };

/** A fake node on which every message matches. `interruptions` responses end after two messages. */
async function open(start: number, length: number) {
  const node = { start, length, interruptions: 0, requests: 0, trimPerRequest: 0 };
  const fetch = async (url: string) => {
    const query = new URL(url).searchParams;
    node.requests += 1;
    node.start += node.trimPerRequest;
    const from = Number(query.get('from') ?? node.start);
    if (from < node.start) return Response.json(TRIMMED, { status: 410 });
    const end = Math.min(node.length, Number(query.get('before') ?? Infinity) - 1);
    const seqs = (from > end ? [] : range(from, end))
      .slice(-Number(query.get('last')))
      .slice(0, Number(query.get('limit') ?? Infinity));
    const headers = { 'log-last-seq': String(seqs.at(-1) ?? 0), 'log-position': `${end}-x` };
    node.interruptions -= 1;
    const sent = node.interruptions >= 0 ? seqs.slice(0, 2) : seqs;
    return new Response(sent.map((seq) => `{"seq":${seq},"message":"m"}\n`).join(''), { headers });
  };
  const load = openPage({ cluster: 'fixed' }, { fetch });
  const { applyHealth } = await load('data/cluster.js');
  const report = () =>
    applyHealth(healthOf({ nodeId: 's1', logId: 'L', start: node.start, length: node.length }));
  report();
  const search = new (await load('data/search.js')).LogSearch('m');
  const filter = new (await load('data/tag-filter.js')).FilteredLog([['a']]);
  return { node, report, search, filter };
}

const listSeqs = ({ matches }: { matches: { seq: number }[] }) => matches.map(({ seq }) => seq);

describe('a search of the web UI under retention', () => {
  const cases = [
    ['a trim before each request', { trimPerRequest: 3 }, range(14, 20)],
    ['a trim of all messages', { start: 21 }, []],
    [
      'a trim that interrupts the response',
      { trimPerRequest: 3, interruptions: 1 },
      [14, 15, ...range(17, 20)],
    ],
    ['two interrupted responses', { interruptions: 2 }, range(11, 20)],
  ] as const;
  for (const [name, changes, expected] of cases) {
    it(`finishes after ${name}`, async () => {
      const { node, search } = await open(11, 20);
      Object.assign(node, changes);
      await search.run(() => {});
      assert.deepEqual([search.state, listSeqs(search)], ['finished', expected]);
    });
  }

  it('fails after three interrupted responses', async () => {
    const { node, search } = await open(11, 20);
    node.interruptions = 3;
    await search.run(() => {});
    assert.deepEqual([search.state, node.requests], ['failed', 3]);
  });

  it('drops the matches that are trimmed later', async () => {
    const { node, report, search } = await open(11, 20);
    await search.run(() => {});
    node.start = 19;
    report();
    assert.deepEqual(listSeqs(search), [19, 20]);
  });
});

describe('a tag filter of the web UI under retention', () => {
  it('continues at the start of the log after a 410', async () => {
    const { node, report, filter } = await open(1, 5);
    await filter.load();
    Object.assign(node, { start: 9, length: 10 });
    await filter.load();
    report();
    assert.deepEqual([filter.problem, listSeqs(filter)], ['', [9, 10]]);
  });

  it('offers older matches only while they are retained', async () => {
    const { node, report, filter } = await open(1, 600);
    await filter.load();
    const hasOlder = [100, 101].map((start) => {
      node.start = start;
      report();
      return filter.hasOlder;
    });
    assert.deepEqual(hasOlder, [true, false]);
  });
});
