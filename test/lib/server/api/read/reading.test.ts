import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { serve } from '../../../../../harness/server/api/serve.ts';
import { serveSecondary } from '../../../../../harness/server/replication/secondary-server.ts';
import { Dice, seeds } from '../../../../../harness/server/support.ts';
import { request } from '../../../../../harness/support/http/client.ts';
import { follow } from '../../../../../harness/support/http/events.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import type { NodePort } from '../../../../../src/lib/server/api/ports.ts';
import { encodeLines } from '../../../../../src/lib/server/api/read/lines.ts';
import { listRoute } from '../../../../../src/lib/server/api/read/messages.ts';
import type { ReadEnd } from '../../../../../src/lib/server/core/concerns/read-barrier.ts';
import { Log } from '../../../../../src/lib/server/core/log/log.ts';
import { packMessages } from '../../../../../src/lib/server/core/log/messages.ts';

const LINES = { accept: 'application/x-ndjson' };

const read = (url: string, headers = {}) => request(url, { headers });

function formatLines(texts: readonly string[], from = 1): string {
  return texts.map((m, i) => `${JSON.stringify({ seq: from + i, message: m })}\n`).join('');
}

describe('entries as lines and events', () => {
  it('match JSON.stringify, for random strings and ranges', () => {
    for (const seed of seeds(100)) {
      const dice = new Dice(seed);
      const texts = Array.from({ length: dice.integer(1, 30) }, () => dice.text(40));
      if (dice.chance(0.1)) texts.push('x'.repeat(100_000));
      const log = new Log();
      log.append(packMessages(texts), { epoch: 1, writer: '' });
      const from = dice.integer(1, texts.length);
      const to = dice.integer(from, texts.length);
      const part = texts.slice(from - 1, to);
      const written = (ids?: Parameters<typeof encodeLines>[2]) =>
        Buffer.from(encodeLines(log, { from, to }, ids)).toString();
      assert.equal(written(), formatLines(part, from));
      const ids = (seq: number) => ({ rest: `-${seq >>> 2}`, last: seq | 3 });
      const expected = part.map((message, i) => {
        const seq = from + i;
        return `id: ${seq}-${seq >>> 2}\ndata: ${JSON.stringify({ seq, message })}\n\n`;
      });
      assert.equal(written(ids), expected.join(''));
    }
  });
});

describe('GET /messages as NDJSON', () => {
  it('returns a line for each entry, and supports paging and 304', async (t) => {
    const { url, feed } = await serveSecondary(t);
    const empty = await read(`${url}/messages`, LINES);
    assert.deepEqual([empty.body, empty.headers.get('log-id')], ['', null]);
    feed(1, 1, ['a', 'b"\n', 'c']);
    const { body, headers } = await read(`${url}/messages`, LINES);
    assert.equal(body, formatLines(['a', 'b"\n', 'c']));
    const named = ['content-type', 'log-length', 'log-id'].map((name) => headers.get(name));
    assert.deepEqual(named, ['application/x-ndjson', '3', 'L']);
    const path = `${url}/messages?from=2&limit=1`;
    const page = await read(path, LINES);
    assert.equal(page.body, formatLines(['b"\n'], 2));
    const etag = page.headers.get('etag') as string;
    assert.equal((await read(path, { ...LINES, 'if-none-match': etag })).status, 304);
    assert.equal(
      (await read(path, { 'if-none-match': etag })).status,
      200,
      'the JSON list has another entity tag',
    );
  });
});

describe('GET /messages as events', () => {
  it('returns 200 in every state of the node, because EventSource gives up on any other status', async (t) => {
    const { url, feed, stop } = await serveSecondary(t);
    const reader = follow(t, { url });
    await waitFor('the headers of an empty node', () => reader.status === 200);
    feed(1, 1, ['a', 'b']);
    await reader.until(2);
    stop();
    await reader.closed();
    for (const [id, messages] of Object.entries({ 0: ['a', 'b'], 2: [] })) {
      const late = await follow(t, { url }, id).closed();
      assert.deepEqual(
        [late.status, late.messages],
        [200, messages],
        'the existing entries, then the end of the stream',
      );
    }
  });

  it('sends a keep-alive comment every 15 s while idle', async (t) => {
    let clock = 0;
    const core = { log: new Log(), length: 0, committed: 0, logId: null, logEpoch: 0 };
    const waits: number[] = [];
    const port = {
      core,
      now: () => clock,
      staleness: () => null,
      awaitVisible: (seq: number, deadline: number, onEnd: (end: ReadEnd) => void) => {
        if (waits.push(deadline) === 4) return null;
        setImmediate(() => {
          clock = deadline;
          onEnd('timeout');
        });
        return { seq, w: 1, deadline, since: 0, onEnd: () => {} };
      },
      cancelRead: () => {},
    };
    const routes = [listRoute(port as unknown as NodePort)];
    const reader = await follow(t, { url: await serve(t, routes) }).closed();
    assert.deepEqual(waits, [15_000, 30_000, 45_000, 60_000]);
    assert.equal(reader.comments, 3);
  });
});

describe('content negotiation', () => {
  const lines = { accept: 'application/x-ndjson' };
  const events = { accept: 'text/event-stream' };
  const page = { accept: 'text/html' };
  const cases: [path: string, status: number, ...headers: Record<string, string>[]][] = [
    ['/messages', 200, {}, { accept: 'application/json' }, lines, events],
    ['/messages', 304, { 'if-none-match': '*' }, { ...lines, 'if-none-match': '*' }],
    ['/messages', 406, page],
    ['/messages?from=0', 400, {}],
    ['/messages?minSeq=9', 503, { prefer: 'wait=0' }],
    ['/health', 200, {}, events],
    ['/health', 406, page],
  ];

  it('sets Vary: Accept exactly once, for every status', async (t) => {
    const { url } = await serveSecondary(t);
    for (const [path, status, ...all] of cases) {
      for (const init of all.flatMap((headers) => [{ headers }, { headers, method: 'HEAD' }])) {
        const response = await fetch(url + path, init);
        const vary = response.headers.get('vary');
        await response.body?.cancel();
        assert.deepEqual([response.status, vary], [status, 'Accept'], path + JSON.stringify(init));
      }
    }
    const fixed = await read(`${url}/livez`);
    assert.equal(fixed.headers.get('vary'), null, 'a route with one media type does not vary');
  });
});
