/** Reads through a proxy that ends an interrupted response properly. `e2e/proxies/` has the real ones. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../../harness/python/support.ts';
import {
  clientOf,
  collected,
  fakeNode,
  inTurn,
  seqsOf,
} from '../../../harness/sdk/client/support.ts';
import { startRecovered } from '../../../harness/support/nodes/local.ts';
import { range } from '../../../harness/support/range.ts';

type Cut = (body: string) => string | Promise<string>;

const firstLine = (body: string) => body.slice(0, body.indexOf('\n') + 1);
const CUTS: Record<string, Cut> = {
  'before its first line': () => '',
  'after a line': firstLine,
  'within its last line': (body) => body.slice(0, -5),
};
const tags = ['a'];

/** A log whose seqs 1, 3 and 5 match, behind a proxy that applies the next of `cuts` to each response. */
async function serve(t: TestContext, cuts: Cut[]) {
  const node = await startRecovered(t, []);
  const direct = clientOf([node]);
  for (const seq of range(1, 6)) await direct.append('m', { tags: [seq % 2 ? 'a' : 'b'] });
  const proxy = await fakeNode(t, async (res, { url, headers: { accept = '' } }) => {
    const response = await fetch(node.url + url, { headers: { accept } });
    const body = await response.text();
    const headers = [...response.headers].filter(([name]) => name.startsWith('log-'));
    res.writeHead(response.status, headers.flat()).end((await cuts.shift()?.(body)) ?? body);
  });
  return { ...proxy, direct };
}

for (const [where, cut] of Object.entries(CUTS)) {
  describe(`a response that is cut ${where}`, () => {
    it('is resumed by readAll', async (t) => {
      const cuts: Cut[] = [];
      const { client } = await serve(t, cuts);
      for (const [options, seqs] of [
        [{}, range(1, 6)],
        [{ last: 2 }, [5, 6]],
        [{ since: '1h' }, range(1, 6)],
        [{ tags }, [1, 3, 5]],
        [{ tags, last: 2 }, [3, 5]],
        [{ tags, limit: 2 }, [1, 3]],
      ] as const) {
        cuts.push(cut);
        assert.deepEqual(seqsOf(await collected(client.readAll(options))), seqs);
      }
    });

    it("does not reach Python's decider", { skip }, async (t) => {
      const program = 'Log(*nodes).decide(["a"], lambda all: print([e["seq"] for e in all]))';
      assert.equal(await python(t, [await serve(t, [cut])], program).succeeded(), '[1, 3, 5]\n');
    });
  });
}

describe('readAll', () => {
  it('sends one request for a complete response without Content-Length', async (t) => {
    const { client, seen } = await serve(t, []);
    assert.deepEqual(seqsOf(await collected(client.readAll({ tags }))), [1, 3, 5]);
    assert.deepEqual(await collected(client.readAll({ tags: ['none'] })), []);
    assert.equal(seen.length, 2);
  });

  it('throws a NoAnswerError if every response is cut', async (t) => {
    const { client } = await serve(t, [firstLine, ...range(1, 9).map(() => () => '')]);
    await assert.rejects(collected(client.readAll({ tags })), { name: 'NoAnswerError' });
  });

  it('returns all of `last` if the log grows between two cuts', async (t) => {
    const grow = (): Promise<string> => direct.append(['7', '8']).then(() => '');
    const { client, direct } = await serve(t, [grow, firstLine]);
    assert.deepEqual(seqsOf(await collected(client.readAll({ last: 2 }))), [7, 8]);
  });
});

describe('without Log-Last-Seq', () => {
  const HEADERS = { 'log-length': 2, 'log-epoch': 1, 'log-position': 2 };
  const LINES = '{"seq":1,"message":"m"}\n{"seq":2,"message":"m"}\n';

  it('readAll rejects a partial line', async (t) => {
    const { client } = await fakeNode(t, (res) => res.writeHead(200, HEADERS).end('{"seq":1,'));
    await assert.rejects(collected(client.readAll({ tags })), { name: 'NoAnswerError' });
  });

  it('Python retries a body that is shorter than its Content-Length', { skip }, async (t) => {
    const headers = { ...HEADERS, 'content-length': LINES.length, connection: 'close' };
    const node = await fakeNode(t, (res, _, index) =>
      res.writeHead(200, headers).end(index === 0 ? firstLine(LINES) : LINES),
    );
    const program = 'Log(*nodes).decide(["a"], lambda all: print(len(all)))';
    assert.equal(await python(t, [node], program).succeeded(), '2\n');
  });

  it('Python resumes a filtered tail that is cut within an id', { skip }, async (t) => {
    const respond = inTurn(
      (res) => res.end('id: '),
      (res) => res.end(`id: 1\ndata: ${firstLine(LINES)}\n`),
    );
    const program = 'print(next(Log(*nodes).follow(tags=["a"]))["seq"])';
    assert.equal(await python(t, [await fakeNode(t, respond)], program).succeeded(), '1\n');
  });
});
