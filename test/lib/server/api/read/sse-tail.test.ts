/** Tails at a secondary: where they start, and how a truncation resets each client. */
import assert from 'node:assert/strict';
import { get, type IncomingMessage } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import {
  type ServedSecondary,
  serveSecondary,
} from '../../../../../harness/server/replication/secondary-server.ts';
import { preparing } from '../../../../../harness/server/support.ts';
import { follow } from '../../../../../harness/support/http/events.ts';
import { range } from '../../../../../harness/support/range.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { packMessages } from '../../../../../src/lib/server/core/log/messages.ts';

const FIRST = { epoch: 1, writer: '', firstSeq: 1 };
/** The epoch list of a new master whose log diverges at this seq. */
const truncatedAt = (firstSeq: number) => ({ epochs: [FIRST, { epoch: 2, writer: '', firstSeq }] });
const TRUNCATION_RESET = [{ from: 3, logId: 'L', reason: 'cut' }];
const OLD = ['A', 'B', 'C', 'D', 'E'];

/** Serves a secondary with the messages A to E. */
async function serveOld(t: TestContext): Promise<ServedSecondary> {
  const node = await serveSecondary(t);
  node.feed(1, 1, OLD);
  return node;
}

/** A new master replaces C, D and E. */
function truncate(node: ServedSecondary): void {
  node.feed(2, 3, ['x', 'y', 'z'], truncatedAt(3));
  node.feed(2, 6, ['F']);
}

/** Starts reading 300 messages of 100 kB, more than the OS buffers, and then truncates the log. */
async function serveSlow(t: TestContext, path: string, accept: string) {
  const node = await serveSecondary(t);
  const long = (seq: number) => `${seq} ${'x'.repeat(100_000)}`;
  for (const seq of range(1, 300)) node.feed(1, seq, [long(seq)]);
  const { mock: chunks } = t.mock.method(node.core.log, 'pageEnd');
  const response = await new Promise<IncomingMessage>((resolve) => {
    get(node.url + path, { headers: { accept } }, resolve);
  });
  await waitFor('a few chunks', () => chunks.callCount() > 2);
  node.feed(2, 2, ['x'], truncatedAt(2));
  return { response, long };
}

describe('a streamed response', () => {
  const events = { headers: { accept: 'text/event-stream' } };
  const frames = {
    method: 'POST',
    headers: { 'content-type': 'application/x-ndjson' },
    body: '{"logId":"L","epoch":1,"from":1,"messages":["A"]}',
  };
  for (const [path, init] of [
    ['/messages', events],
    ['/health', events],
    ['/replicate', frames],
  ] as const) {
    it(`of ${path} has no-transform, so that a compressing proxy does not buffer it`, async (t) => {
      const { url } = await serveSecondary(t);
      const { headers, body } = await fetch(url + path, init);
      assert.equal(headers.get('cache-control'), 'no-store, no-transform');
      await body?.cancel();
    });
  }
});

describe('the first events of a tail', () => {
  /** The first `count` blocks of the stream, which end in blank lines. */
  const firstBlocks = async (node: ServedSecondary, query: string, count = 1, headers = {}) => {
    const abort = new AbortController();
    const { signal } = abort;
    const accept = { accept: 'text/event-stream', ...headers };
    const { body } = await fetch(`${node.url}/messages${query}`, { headers: accept, signal });
    let text = '';
    for await (const chunk of body?.pipeThrough(new TextDecoderStream()) ?? []) {
      text += chunk;
      if (text.split('\n\n').length > count) break;
    }
    abort.abort();
    return text.split('\n\n').slice(0, count);
  };
  /** Parses a block as naive parsers do, which take every blank line for the end of an entry. */
  const parseMessage = (block: string) => {
    const data = block.split('\n').filter((line) => line.startsWith('data: '));
    return JSON.parse(data.map((line) => line.slice('data: '.length)).join('\n')).message;
  };
  const since = '?since=1970-01-01T00:00:00.020Z';
  /** Serves a secondary with A at 10 ms, B at 20 ms and C at 30 ms. */
  const serveTimed = async (t: TestContext) => {
    const node = await serveSecondary(t);
    const times = [10, 20, 30].map((time, index) => [index, time] as const);
    node.feed(1, 1, [], { messages: { ...packMessages(['A', 'B', 'C']), times } });
    return node;
  };

  for (const [query, messages, resumed = ''] of [
    ['', ['A', 'B', 'C']],
    ['?from=2', ['B', 'C']],
    ['?last=2', ['B', 'C']],
    ['?last=9&limit=2', ['A', 'B']],
    [since, ['B', 'C']],
    ['?last=1', ['B', 'C'], '1'],
    ['?from=1', ['B', 'C'], '1'],
    ['', ['A', 'B', 'C'], '0'],
    ['?lastEventId=1', ['B', 'C']],
  ] as const) {
    it(`have an entry in each block with '${query}'${resumed && ` after ${resumed}`}`, async (t) => {
      const node = await serveTimed(t);
      const headers = resumed === '' ? {} : { 'last-event-id': resumed };
      const blocks = await firstBlocks(node, query, messages.length, headers);
      assert.deepEqual(blocks.map(parseMessage), messages);
    });
  }

  it('include the id of the start position in the first block', async (t) => {
    const [block = ''] = await firstBlocks(await serveTimed(t), '?last=2');
    assert.match(block, /^id: 1-\S+\nid: 2-\S+\ndata: .*$/);
  });

  for (const query of ['', '?from=1', '?readConcern=majority']) {
    it(`begin with the first entry with '${query}', however late it arrives`, async (t) => {
      const node = await serveSecondary(t);
      const tail = follow(t, node, '', query);
      const blocks = firstBlocks(node, query);
      await waitFor('the headers', () => tail.status === 200);
      assert.equal(tail.lastId, '', 'no id is needed, because the same request starts here again');
      node.feed(1, 1, ['A'], { epochs: [FIRST], committed: 1 });
      assert.deepEqual((await blocks).map(parseMessage), ['A']);
    });
  }

  it('are a bare id if a reconnect before the next entry would lose the position', async (t) => {
    for (const query of [
      '?last=0',
      '?last=0&readConcern=majority',
      '?since=2100-01-01T00:00:00Z',
    ]) {
      const node = await serveSecondary(t);
      node.feed(1, 1, OLD, { epochs: [FIRST], committed: 5 });
      const [block = ''] = await firstBlocks(node, query);
      const [, id = ''] = /^id: (\S+)$/.exec(block) ?? [];
      node.feed(1, 6, ['F', 'G'], { committed: 7 });
      const again = await follow(t, node, id, query).until(2);
      assert.deepEqual(again.messages, ['F', 'G'], query);
    }
  });
});

describe('last=N at a node that is catching up', () => {
  const first = { epochs: [FIRST], committed: 3 };

  it("counts from the end of the cluster's log, even before a master has contacted the node", async (t) => {
    const node = await serveSecondary(t);
    const [two, none] = ['?last=2', '?last=0'].map((query) => follow(t, node, '', query));
    assert(two !== undefined && none !== undefined);
    const list = fetch(`${node.url}/messages?last=2`);
    await waitFor('the headers', () => two.status + none.status === 400);
    node.feed(1, 1, ['A'], first);
    const late = follow(t, node, '', '?last=1&readConcern=majority');
    await waitFor('its headers', () => late.status === 200);
    node.feed(1, 2, ['B', 'C']);
    assert.deepEqual(await (await list).json(), ['B', 'C']);
    node.feed(1, 4, ['D'], { committed: 4 });
    assert.deepEqual((await two.until(3)).messages, ['B', 'C', 'D']);
    assert.deepEqual((await none.until(1)).messages, ['D']);
    assert.deepEqual((await late.until(2)).messages, ['C', 'D']);
  });

  it('counts from the local end in a tail if the node had caught up and has lost its master', async (t) => {
    const node = await serveSecondary(t);
    node.feed(1, 1, ['A', 'B', 'C'], first);
    node.core.heartbeat(preparing({ logId: 'L', epoch: 2, writer: 'B' }));
    const tail = await follow(t, node, '', '?last=1').until(1);
    assert.deepEqual(tail.messages, ['C']);
  });

  it('gets 503 if the entries do not arrive in time, and ends when the node stops', async (t) => {
    const node = await serveSecondary(t);
    const read = async () => {
      const headers = { prefer: 'wait=0.1' };
      const response = await fetch(`${node.url}/messages?last=1`, { headers });
      const { type, minSeq } = (await response.json()) as { type: string; minSeq?: number };
      return [response.status, type, minSeq];
    };
    assert.deepEqual(await read(), [503, '/problems/not-caught-up', 1]);
    const tail = follow(t, node, '', '?last=1');
    await waitFor('the headers', () => tail.status === 200);
    node.stop();
    await waitFor('the tail to close', () => tail.isClosed);
    assert.deepEqual(await read(), [503, '/problems/shutting-down', undefined]);
    const catchingUp = await serveSecondary(t);
    catchingUp.feed(1, 1, ['A'], first);
    const { url } = catchingUp;
    const response = await fetch(`${url}/messages?last=1`, { headers: { prefer: 'wait=0' } });
    assert.equal(((await response.json()) as { minSeq: number }).minSeq, 3);
  });
});

describe('a tail', () => {
  it('gets a reset before any new entry when a newer master has a shorter log', async (t) => {
    const node = await serveOld(t);
    const live = await follow(t, node).until(5);
    node.feed(2, 3, [], truncatedAt(3));
    const again = follow(t, node, live.lastId);
    for (const tail of [live, again]) {
      await waitFor('the reset', () => tail.resets.length === 1);
      assert.deepEqual(tail.resets, TRUNCATION_RESET);
    }
    // A client that disconnects now has the id of the last remaining entry.
    const later = follow(t, node, live.lastId);
    node.feed(2, 3, ['x', 'y']);
    await later.until(2);
    assert.deepEqual([later.resets, later.messages], [[], ['x', 'y']]);
  });

  it('that resumes at a bare seq is reset only by truncations while it is connected', async (t) => {
    const node = await serveOld(t);
    const live = follow(t, node, '5');
    await waitFor('the headers', () => live.status === 200);
    truncate(node);
    await live.until(5);
    assert.deepEqual(live.resets, TRUNCATION_RESET);
    const late = await follow(t, node, '5').until(1);
    assert.deepEqual([late.resets, late.messages], [[], ['F']]);
  });

  it('with `since` skips older messages that arrive after it has started', async (t) => {
    const node = await serveSecondary(t);
    const late = follow(t, node, '', '?since=1970-01-01T00:00:00.030Z');
    await waitFor('the headers', () => late.status === 200);
    for (const [index, time] of [10, 20, 30, 40].entries()) {
      const messages = { ...packMessages([`${time}`]), times: [[0, time]] as const };
      node.feed(1, index + 1, [], { messages });
    }
    await late.until(2);
    assert.deepEqual(late.messages, ['30', '40']);
  });

  it('ends after `limit` messages in total, even across a reset', async (t) => {
    const node = await serveOld(t);
    const live = await follow(t, node, '', '?limit=8').until(5);
    const { lastId } = live;
    truncate(node);
    await live.closed();
    assert.deepEqual(live.messages, [...OLD, 'x', 'y', 'z']);
    const again = await follow(t, node, lastId, '?limit=2').closed();
    assert.deepEqual([again.resets.length, again.messages], [1, ['x', 'y']]);
    const rest = await follow(t, node, again.lastId, '?limit=2').closed();
    assert.deepEqual([rest.resets.length, rest.messages], [0, ['z', 'F']]);
  });

  it('that is slow gets the reset in the middle of its backlog', async (t) => {
    const { response, long } = await serveSlow(t, '/messages?limit=310', 'text/event-stream');
    let text = '';
    const until = async (wanted: string) => {
      for await (const chunk of response) {
        text += chunk;
        if (text.includes(wanted)) return;
      }
    };
    await until('"message":"x"');
    response.destroy();
    const blocks = text.split('\n\n').slice(0, -1);
    const at = blocks.findIndex((block) => block.includes('event: reset'));
    assert(at > 1 && at < 300, `${at} of ${blocks.length} messages before it`);
    assert.match(blocks[at] as string, /data: {"from":2,"logId":"L","reason":"cut"}/);
    assert.match(blocks[at + 1] as string, /^id: 2-\S*\ndata: {"seq":2,"message":"x"}$/);
    for (const [index, block] of blocks.slice(0, at).entries()) {
      const entry = { seq: index + 1, message: long(index + 1) };
      assert(block.endsWith(`data: ${JSON.stringify(entry)}`));
    }
  });
});

describe('an NDJSON response', () => {
  it('is aborted when the log is truncated during the read', async (t) => {
    const { response } = await serveSlow(t, '/messages', 'application/x-ndjson');
    await assert.rejects(async () => {
      for await (const _ of response);
    }, /aborted/);
  });
});
