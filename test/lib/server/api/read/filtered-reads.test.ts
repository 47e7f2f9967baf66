/** Pages and tails with `tags`, at a secondary whose log the test writes. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { serveSecondary } from '../../../../../harness/server/replication/secondary-server.ts';
import { assertStatus, request } from '../../../../../harness/support/http/client.ts';
import { type EventReader, follow } from '../../../../../harness/support/http/events.ts';
import { range } from '../../../../../harness/support/range.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { TAIL_COMMENT_MS } from '../../../../../src/lib/protocol/limits.ts';
import { packMessages } from '../../../../../src/lib/server/core/log/messages.ts';

const NDJSON = { accept: 'application/x-ndjson' };
const TAGS = ['a', 'a,b', '', 'c', 'b,a', 'b'];
const FIRST = { epoch: 1, writer: '', firstSeq: 1 };

/** Serves a secondary. Each message is its seq, and is written at that many seconds after 1970. */
async function serveTagged(t: TestContext, tags: readonly string[] = TAGS, padding = '') {
  const node = await serveSecondary(t);
  const add = (list: readonly string[], from = node.core.log.length + 1, epoch = 1, more = {}) => {
    const texts = list.map((_, index) => `${from + index}${padding}`);
    const times = list.map((_, index) => [index, 1000 * (from + index)] as const);
    node.feed(epoch, from, [], {
      messages: { ...packMessages(texts), times, tags: list },
      ...more,
    });
  };
  add(tags);
  const get = (query: string, headers = {}) =>
    request(`${node.url}/messages?${query}`, { headers });
  /** A new master replaces the entries from `from` on. */
  const replace = (from: number, list: readonly string[]) =>
    add(list, from, 2, { epochs: [FIRST, { epoch: 2, writer: '', firstSeq: from }] });
  return { ...node, add, replace, get };
}

const parseLines = (body: string) =>
  body
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line));
const parseSeq = (id: string | null) => Number.parseInt(id ?? '', 10);
const opened = (tail: EventReader) => waitFor('the tail to open', () => tail.status === 200);

describe('a page', () => {
  for (const [query, seqs, position] of [
    ['tags=a', [1, 2, 5], 6],
    ['tags=a,b', [2, 5], 6],
    ['tags=b,a&tags=c', [2, 4, 5], 6],
    ['tags=x', [], 6],
    ['tags=a&from=2', [2, 5], 6],
    ['tags=a&from=9', [], 6],
    ['tags=a&limit=2', [1, 2], 2],
    ['tags=a&limit=3', [1, 2, 5], 5],
    ['tags=a&limit=4', [1, 2, 5], 6],
    ['tags=a&last=1', [5], 6],
    ['tags=a&last=9', [1, 2, 5], 6],
    ['tags=x&last=1', [], 6],
    ['tags=a&last=2&limit=1', [2], 2],
    ['tags=a&since=1970-01-01T00:00:02Z', [2, 5], 6],
    ['tags=a&minSeq=6', [1, 2, 5], 6],
    ['tags=a&readConcern=majority', [1, 2], 3],
    ['tags=a&readConcern=majority&last=1', [2], 3],
    ['from=2&limit=2', [2, 3], 3],
    ['from=9', [], 6],
    ['before=4', [1, 2, 3], 3],
    ['before=1', [], 0],
    ['before=99', [1, 2, 3, 4, 5, 6], 6],
    ['before=5&last=2', [3, 4], 4],
    ['before=5&last=0', [], 4],
    ['before=99&last=2', [5, 6], 6],
    ['before=5&from=2&limit=2', [2, 3], 3],
    ['before=3&from=5', [], 2],
    ['before=5&since=1970-01-01T00:00:03Z', [3, 4], 4],
    ['before=5&until=1970-01-01T00:00:03Z', [1, 2], 2],
    ['before=3&until=1970-01-01T00:00:05Z', [1, 2], 2],
    ['before=6&last=1&readConcern=majority', [3], 3],
    ['tags=a&before=5', [1, 2], 4],
    ['tags=a&before=1&last=1', [], 0],
    ['tags=a&before=5&last=1', [2], 4],
    ['tags=a&before=6&limit=2', [1, 2], 2],
    ['tags=a&before=3&from=5', [], 2],
  ] as const) {
    it(`of ?${query} has the seqs [${seqs}] and the Log-Position ${position}`, async (t) => {
      const node = await serveTagged(t);
      node.add([], 7, 1, { committed: 3, epochs: [FIRST] });
      const [list, lines] = [await node.get(query), await node.get(query, NDJSON)];
      assert.deepEqual(list.body, seqs.map(String));
      assert.deepEqual(
        parseLines(lines.body).map(({ seq, tags = [] }) => [seq, tags.join()]),
        seqs.map((seq) => [seq, TAGS[seq - 1]]),
      );
      for (const { headers } of [list, lines])
        assert.equal(parseSeq(headers.get('log-position')), position);
      assert.equal(lines.headers.get('log-last-seq'), String(seqs.at(-1) ?? 0));
    });
  }

  it('that is larger than a chunk names its last match in Log-Last-Seq', async (t) => {
    const node = await serveTagged(t, ['a', 'a', 'b', 'a,c', 'b'], 'x'.repeat(600_000));
    for (const [query, seqs] of [
      ['tags=a', [1, 2, 4]],
      ['tags=a&limit=2', [1, 2]],
      ['tags=a&limit=4', [1, 2, 4]],
      ['tags=a&from=2', [2, 4]],
      ['tags=a&until=1970-01-01T00:00:04Z', [1, 2]],
    ] as const) {
      const { body, headers } = await node.get(query, NDJSON);
      assert.deepEqual(
        parseLines(body).map(({ seq }) => seq),
        seqs,
      );
      assert.equal(headers.get('log-last-seq'), String(seqs.at(-1)));
    }
  });

  it('has the same lines with and without a filter, and no `tags` for an entry without any', async (t) => {
    const node = await serveTagged(t, ['é,a', '', 'a'], 'é'.repeat(70_000));
    const [first, second, third] = parseLines((await node.get('', NDJSON)).body);
    assert.deepEqual(parseLines((await node.get('tags=a', NDJSON)).body), [first, third]);
    assert.deepEqual([first.tags, 'tags' in second], [['é', 'a'], false]);
    assert.deepEqual((await request(`${node.url}/messages/1`)).body.tags, ['é', 'a']);
  });

  it('that is larger than a chunk has all its matches, and states its end beforehand', async (t) => {
    const tags = range(1, 6000).map((seq) => (seq % 3 === 0 ? 'a' : 'b'));
    const node = await serveTagged(t, tags, ` ${'x'.repeat(1000)}`);
    for (const [query, first, last] of [
      ['', 1, 2000],
      ['&limit=1500', 1, 1500],
      ['&last=1500', 501, 2000],
    ] as const) {
      const { body, headers } = await node.get(`tags=a${query}`);
      assert.deepEqual(
        body.map(parseSeq),
        range(first, last).map((n) => 3 * n),
      );
      assert.equal(parseSeq(headers.get('log-position')), 3 * last);
      assert.equal(headers.get('content-length'), null);
    }
    const head = await request(`${node.url}/messages?tags=a`, { method: 'HEAD' });
    assert.deepEqual([head.status, head.body], [200, '']);
  });

  it('gets 304 for its ETag until the log changes', async (t) => {
    const node = await serveTagged(t);
    const cached = { 'if-none-match': (await node.get('tags=a')).headers.get('etag') };
    assert.equal((await node.get('tags=a', cached)).status, 304);
    node.replace(5, ['x', 'a']);
    assert.deepEqual((await node.get('tags=a', cached)).body, ['1', '2', '6']);
  });

  it('begins at the start of a trimmed log, and gets 410 for an earlier `from`', async (t) => {
    const node = await serveTagged(t);
    node.core.log.trim(3);
    for (const query of ['tags=a', 'tags=a&last=3'])
      assert.deepEqual((await node.get(query)).body, ['5']);
    await assertStatus('410 trimmed', node.get('tags=a&from=2'));
  });

  it('is searched again if retention overtakes the search, and gets 503 the fifth time', async (t) => {
    const node = await serveTagged(t, [...Array(20).fill(''), 'a']);
    const { log } = node.core;
    const overtake = (seq: number) => {
      log.trim(seq + 2);
      return { from: seq, to: seq, mayMatch: false };
    };
    const { mock } = t.mock.method(log, 'findTagSpan');
    for (const call of range(0, 8)) mock.mockImplementationOnce(overtake, call);
    await assertStatus('503 overloaded', node.get('tags=a'));
    assert.deepEqual((await node.get('tags=a')).body, ['21']);
  });

  it('gets 400 bad-tag, which names the tag', async (t) => {
    const node = await serveTagged(t);
    assert.equal((await assertStatus('400 bad-tag', node.get('tags=a,order:*'))).tag, 'order:*');
  });
});

describe('a filtered tail', () => {
  /** Returns a function that advances the node's clock to the next keep-alive, and waits for it. */
  function keepAlives(t: TestContext, node: Awaited<ReturnType<typeof serveTagged>>) {
    let skippedMs = 0;
    t.mock.method(node.driver, 'now', () => performance.now() + skippedMs);
    return async (tail: EventReader, seq: number) => {
      await waitFor(`the id ${seq}`, () => {
        if (parseSeq(tail.lastId) === seq) return true;
        skippedMs += TAIL_COMMENT_MS;
        node.driver.tick();
        return false;
      });
    };
  }

  it('sends old and new matches with the ids of a tail without a filter', async (t) => {
    const node = await serveTagged(t);
    const [all, tail] = [follow(t, node), follow(t, node, '', '?tags=a,b&tags=c')];
    await tail.until(3);
    node.add(['a', 'b']);
    node.add(['x', 'c', 'b,a']);
    await Promise.all([tail.until(5), all.until(11)]);
    assert.deepEqual(
      tail.events,
      [2, 4, 5, 10, 11].map((seq) => all.events[seq - 1]),
    );
  });

  it('ends after `limit` matches', async (t) => {
    const node = await serveTagged(t);
    const tail = await follow(t, node, '', '?tags=a&limit=4').until(3);
    node.add(['x', 'a', 'a']);
    assert.deepEqual((await tail.closed()).seqs, [1, 2, 5, 8]);
  });

  it('begins at `from`, `since`, the last N matches, or after a Log-Position', async (t) => {
    const node = await serveTagged(t);
    node.add([], 7, 1, { committed: 6, epochs: [FIRST] });
    const position = (await node.get('tags=a&limit=1')).headers.get('log-position') as string;
    const tails = [
      follow(t, node, '', '?tags=a&from=2'),
      follow(t, node, '', '?tags=a&since=1970-01-01T00:00:02Z'),
      follow(t, node, '', '?tags=a&last=2'),
      follow(t, node, position, '?tags=a&last=1'),
    ];
    await Promise.all(tails.map((tail) => tail.until(2)));
    node.add(['x', 'a']);
    for (const tail of tails) assert.deepEqual((await tail.until(3)).seqs, [2, 5, 8]);
  });

  it('with `last` sends the newest matches even if they are committed later', async (t) => {
    const node = await serveTagged(t);
    node.add([], 7, 1, { committed: 2, epochs: [FIRST] });
    const tail = follow(t, node, '', '?tags=a&last=1&readConcern=majority');
    await opened(tail);
    node.add([], 7, 1, { committed: 6 });
    await waitFor('seq 5', () => tail.seqs.includes(5));
    assert.ok(!tail.seqs.includes(1));
  });

  it('with `since` completes its first id at once, even if nothing matches', async (t) => {
    const node = await serveTagged(t);
    // No keep-alive ever becomes due.
    t.mock.method(node.driver, 'now', () => 0);
    const tail = follow(t, node, '', '?tags=x&since=1970-01-01T00:00:02Z');
    assert.equal(parseSeq(await waitFor('an id', () => tail.lastId || null)), 1);
  });

  it('at majority sends a match once it is committed', async (t) => {
    const node = await serveTagged(t);
    node.add([], 7, 1, { committed: 1, epochs: [FIRST] });
    const tail = await follow(t, node, '', '?tags=a&readConcern=majority').until(1);
    node.add([], 7, 1, { committed: 4 });
    await keepAlives(t, node)(tail, 4);
    assert.deepEqual(tail.seqs, [1, 2]);
  });

  it('sends how far it has scanned with each keep-alive, and gets no reset from retention', async (t) => {
    const node = await serveTagged(t);
    const untilId = keepAlives(t, node);
    const tail = await follow(t, node, '', '?tags=c').until(1);
    await untilId(tail, 6);
    node.add(['x', 'x', 'x']);
    node.core.log.trim(10);
    await untilId(tail, 9);
    const resumed = follow(t, node, tail.lastId, '?tags=c');
    await opened(resumed);
    node.add(['c']);
    await Promise.all([tail.until(2), resumed.until(1)]);
    assert.deepEqual(
      [tail.seqs, tail.resets, resumed.seqs, resumed.resets],
      [[4, 10], [], [10], []],
    );
  });

  it('gets a reset if it resumes before the start of the log', async (t) => {
    const node = await serveTagged(t);
    const { lastId } = await follow(t, node, '', '?tags=a&limit=1').closed();
    node.core.log.trim(4);
    const { resets, seqs } = await follow(t, node, lastId, '?tags=a').until(2);
    assert.deepEqual([resets, seqs], [[{ from: 4, logId: 'L', reason: 'trimmed' }], [5]]);
  });

  it('gets a reset when a truncation replaces entries that it has scanned', async (t) => {
    const node = await serveTagged(t);
    const tail = await follow(t, node, '', '?tags=c').until(1);
    node.replace(6, ['c']);
    const { resets, seqs } = await tail.until(3);
    assert.deepEqual([resets, seqs], [[{ from: 6, logId: 'L', reason: 'cut' }], [4, 6]]);
  });

  it('does not search the log when an append has no match for it', async (t) => {
    const node = await serveTagged(t);
    const tail = await follow(t, node, '', '?tags=c').until(1);
    await keepAlives(t, node)(tail, 6);
    const steps = t.mock.method(node.core.log, 'findTagSpan');
    for (const _ of range(1, 5)) {
      node.add(['x']);
      await node.get('limit=1');
    }
    assert.equal(steps.mock.callCount(), 0);
    node.add(['c']);
    assert.deepEqual((await tail.until(2)).seqs, [4, 12]);
  });
});
