/** Reads that end at a seq, and paging backwards with them. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { python, skip } from '../../../harness/python/support.ts';
import { startNodes } from '../../../harness/sdk/client/layouts.ts';
import {
  clientOf,
  collected,
  fakeNode,
  seqsOf,
  validateResponses,
} from '../../../harness/sdk/client/support.ts';
import { runCommand } from '../../../harness/support/command.ts';
import { request } from '../../../harness/support/http/client.ts';
import { range } from '../../../harness/support/range.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import type { ReadOptions } from '../../../src/client.ts';
import { EventLog, event } from '../../../src/events.ts';

validateResponses();

/** A master with one batch, whose messages share a time. Each message is its seq, and is tagged `odd` or `even`. */
async function start(t: TestContext, count: number) {
  const { master, nodes } = await startNodes(t);
  const client = clientOf(nodes);
  const seqs = range(1, count);
  await client.append(seqs.map(String), { tags: seqs.map((seq) => [seq % 2 ? 'odd' : 'even']) });
  /** The seqs that `read` and `readAll` return, which must agree. */
  const read = async (options: ReadOptions) => {
    const streamed = seqsOf(await collected(client.readAll(options)));
    assert.deepEqual((await client.read(options)).messages.map(Number), streamed);
    return streamed;
  };
  return { master, client, read };
}

describe('a read with `before`', () => {
  for (const tags of [undefined, ['odd']]) {
    it(`pages backwards through 100 ${tags ? 'matches' : 'messages'} that share a time, each once`, async (t) => {
      const { client, read } = await start(t, tags ? 200 : 100);
      const expected = await read({ tags });
      const history: number[] = [];
      for (let pages = 0; pages < 20; pages += 1) {
        history.unshift(...(await read({ tags, last: 7, before: history[0] })));
        await client.append('newer', { tags: ['odd'] });
      }
      assert.deepEqual([history, history.length], [expected, 100]);
    });
  }

  it('combines with the other bounds, and has no effect beyond the end of the log', async (t) => {
    const { read } = await start(t, 6);
    const cases: [ReadOptions, number[]][] = [
      [{ before: 3 }, [1, 2]],
      [{ before: 1 }, []],
      [{ before: 5, from: 3 }, [3, 4]],
      [{ before: 3, from: 5 }, []],
      [{ before: 5, limit: 2 }, [1, 2]],
      [{ before: 3, limit: 5 }, [1, 2]],
      [{ before: 3, since: new Date(0) }, [1, 2]],
      [{ before: 3, until: new Date(0) }, []],
      [{ before: 5, tags: ['odd'], readConcern: 'linearizable' }, [1, 3]],
      [{ before: Number.MAX_SAFE_INTEGER, last: 2 }, [5, 6]],
    ];
    for (const [options, expected] of cases)
      assert.deepEqual(await read(options), expected, JSON.stringify(options));
  });

  it('ends with an empty page at or below the start of a trimmed log', async (t) => {
    const { client, read } = await start(t, 8);
    await client.trim(5);
    // A lagging node would otherwise trim between two reads.
    await waitFor('the trim', async () => (await client.read()).start === 5);
    for (const tags of [undefined, ['odd']]) {
      assert.deepEqual(await read({ tags, before: 6, last: 3 }), [5]);
      for (const before of [5, 4, 1])
        for (const last of [undefined, 3]) assert.deepEqual(await read({ tags, before, last }), []);
    }
  });

  it('still gets 410 for a trimmed `from`', async (t) => {
    const { client } = await start(t, 8);
    await client.trim(5);
    await assert.rejects(client.read({ from: 2, before: 4 }), { status: 410 });
  });

  it('gets a 400 that names it, unless it is a seq', async (t) => {
    const { client } = await start(t, 1);
    for (const before of [0, -1, 1.5, Number.NaN, Number.POSITIVE_INFINITY, new Date(), '1h'])
      await assert.rejects(client.read({ before: before as number }), {
        status: 400,
        detail: "'before' must be an integer from 1",
      });
  });

  it('resumes an interrupted response within its bound', async (t) => {
    const { master } = await start(t, 6);
    const proxy = await fakeNode(t, async (res, { url, headers }, index) => {
      const response = await request(master.url + url, {
        headers: { accept: `${headers.accept}` },
      });
      const lines = response.body.split(/(?<=\n)/);
      const logHeaders = [...response.headers].filter(([name]) => name.startsWith('log-'));
      res.writeHead(200, logHeaders.flat()).end((index === 0 ? lines.slice(0, 1) : lines).join(''));
    });
    const entries = await collected(proxy.client.readAll({ last: 3, before: 5 }));
    assert.deepEqual([seqsOf(entries), proxy.seen.length], [[2, 3, 4], 2]);
  });

  it('works for typed events', async (t) => {
    const { client } = await start(t, 1);
    const events = new EventLog(client, { paid: event() });
    await events.append([{ type: 'paid' }, { type: 'paid' }, { type: 'paid' }]);
    const page = events.readAll({ types: ['paid'], last: 1, before: 4 });
    assert.deepEqual(seqsOf(await collected(page)), [3]);
  });

  it('works in the command', async (t) => {
    const { master } = await start(t, 6);
    const read = runCommand(t, [master], ['read', '--before', '5', '--last', '2']);
    assert.equal(await read.succeeded(), '3\n4\n');
  });

  it('works in Python', { skip }, async (t) => {
    const { master } = await start(t, 6);
    const program = 'print(*Log(*nodes).read("before=5&last=2", tags=["odd"]))';
    assert.equal(await python(t, [master], program).succeeded(), '1 3\n');
  });
});
