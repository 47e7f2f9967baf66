/** The matches and the outcome of a search in the web UI. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { range } from '../../../harness/support/range.ts';
import { healthOf, openPage } from '../../../harness/ui/page.ts';

/** Creates a search of a fake node with this log. Without a log, the node never responds. */
async function open(term: string, log?: string[]) {
  const fetch = async (url: string, { signal }: { signal: AbortSignal }) => {
    if (log === undefined) {
      return new Promise((_, reject) => {
        if (signal.aborted) reject(signal.reason);
        signal.addEventListener('abort', () => reject(signal.reason));
      });
    }
    const { searchParams: query } = new URL(url);
    const seqs = range(Number(query.get('from') ?? 1), Number(query.get('before')) - 1);
    const lines = seqs.map((seq) => `${JSON.stringify({ seq, message: log[seq - 1] })}\n`);
    return new Response(lines.join(''));
  };
  const load = openPage({ cluster: 'fixed' }, { fetch });
  const { applyHealth } = await load('data/cluster.js');
  applyHealth(healthOf({ nodeId: 's1', logId: 'L', epoch: 1, start: 1, length: log?.length ?? 1 }));
  return new (await load('data/search.js')).LogSearch(term);
}

describe('a search of the web UI', () => {
  it('matches its term literally, ignoring case', async () => {
    const term = 'É.[a-z]*\\(/';
    const search = await open(term, ['éxa(/', `1 ${term.toLowerCase()}`, term]);
    await search.run(() => {});
    assert.deepEqual([search.state, search.matches.map(({ seq }) => seq)], ['finished', [2, 3]]);
  });

  it('stops at the newest 1,000 matches', async () => {
    const search = await open('m', Array(6000).fill('m'));
    await search.run(() => {});
    assert.deepEqual(
      search.matches.map(({ seq }) => seq),
      range(5001, 6000),
    );
  });

  it('fails if the node sends nothing for 30 s', async (t) => {
    const search = await open('m');
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const running = search.run(() => {});
    t.mock.timers.tick(29_999);
    assert.equal(search.state, 'running');
    t.mock.timers.tick(1);
    await running;
    assert.deepEqual([search.state, search.problem], ['failed', 'no response for 30 s']);
  });
});
