/** Reads and tails move on promptly from a node that accepts connections and never responds. */
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { FaultyProxy } from '../../../../../harness/chaos/clusters/proxy.ts';
import {
  clientOf,
  collected,
  disableMasterSearch,
  fakeNode,
  json,
  RecordedTail,
  rejectWith,
  seqsOf,
} from '../../../../../harness/sdk/client/support.ts';
import { startRecovered } from '../../../../../harness/support/nodes/local.ts';
import { NEVER_MS } from '../../../../../harness/support/time.ts';
import { DEADLINE_MS, waitFor } from '../../../../../harness/support/wait.ts';
import type { ReplicatedLogClient } from '../../../../../src/client.ts';
import { HEDGE_MS } from '../../../../../src/lib/sdk/client/read/hedge.ts';

const POSITION = { 'log-length': '1', 'log-epoch': '1', 'log-committed': '1' };
const LOCAL = { readConcern: 'local' } as const;

/** No request times out and no periodic check runs before the client gives up, so only failover can complete a call. */
function clientWithoutTimeouts(nodes: readonly { readonly url: string }[]) {
  const signal = AbortSignal.timeout(DEADLINE_MS);
  return clientOf(nodes, { timeoutMs: NEVER_MS, tailCheckMs: NEVER_MS, signal });
}

/** A node that does not respond until the test ends its responses. */
async function hangingNode(t: TestContext) {
  const open = new Set<ServerResponse>();
  const node = await fakeNode(t, (res) => {
    open.add(res);
    res.on('close', () => open.delete(res));
  });
  return { ...node, open };
}

/** A master whose log is a, b. */
async function healthyNode(t: TestContext) {
  const master = await startRecovered(t, []);
  await clientOf([master]).append(['a', 'b']);
  return master;
}

async function firstOf<Item>(items: AsyncIterable<Item>): Promise<Item | undefined> {
  for await (const item of items) return item;
  return undefined;
}

const READS: Record<string, [(client: ReplicatedLogClient) => Promise<unknown>, unknown]> = {
  read: [async (c) => (await c.read()).messages, ['a', 'b']],
  'majority read': [async (c) => (await c.read({ readConcern: 'majority' })).length, 2],
  'local read': [async (c) => (await c.read(LOCAL)).length, 2],
  'read with minSeq': [async (c) => (await c.read({ minSeq: 2 })).length, 2],
  'read with last': [async (c) => (await c.read({ last: 1 })).messages, ['b']],
  readAll: [async (c) => seqsOf(await collected(c.readAll())), [1, 2]],
  'local readAll': [async (c) => seqsOf(await collected(c.readAll(LOCAL))), [1, 2]],
  get: [async (c) => (await c.get(2)).message, 'b'],
  'local get': [async (c) => (await c.get(2, LOCAL)).message, 'b'],
  'get beyond the end': [(c) => c.get(3).catch(({ problem }) => problem), 'not-found'],
  health: [async (c) => (await c.health()).role, 'master'],
  tail: [async (c) => (await firstOf(c.tail()))?.message, 'a'],
};

describe('when the first node hangs', { concurrency: true }, () => {
  for (const [name, [call, expected]] of Object.entries(READS)) {
    it(`${name} uses the next node, cancels the first request, and later reads follow`, async (t) => {
      const hanging = await hangingNode(t);
      const client = clientWithoutTimeouts([hanging, await healthyNode(t)]);
      assert.deepEqual(await call(client), expected);
      await waitFor('the cancellation', () => hanging.seen.length > 0 && hanging.open.size === 0);
      // If the search for the master times out on a busy machine, the node gets both that request and the read.
      const urls = hanging.seen.map(({ url }) => url);
      assert.deepEqual(urls, [...new Set(urls)]);
      // A read that the healthy node serves slowly is hedged, and so reaches the hanging node too.
      await waitFor('a read that skips the hanging node', async () => {
        const { length } = hanging.seen;
        await call(client);
        return hanging.seen.length === length;
      });
    });
  }

  it('a read skips further nodes that hang, fail or reject it', async (t) => {
    const nodes = [
      await hangingNode(t),
      await fakeNode(t, (res) => res.destroy()),
      await hangingNode(t),
      await fakeNode(t, rejectWith(403, 'forbidden')),
      await healthyNode(t),
    ];
    assert.equal((await clientWithoutTimeouts(nodes).read()).length, 2);
  });

  it('members() uses another node, even if the hanging node may be the master', async (t) => {
    const hanging = await hangingNode(t);
    const list = { epoch: 1, version: 1, members: [{ id: 'a' }], readers: [] };
    const other = await fakeNode(t, (res, { url }) =>
      json(res, 200, url === '/health' ? { status: 'ok', nodeId: 'a', length: 0 } : list),
    );
    assert.deepEqual(await clientWithoutTimeouts([hanging, other]).members(), list);
    await waitFor('the cancellation', () => hanging.open.size === 0);
  });

  it('an abort cancels all requests, and the read rejects with its reason', async (t) => {
    const nodes = [await hangingNode(t), await hangingNode(t)];
    const abort = new AbortController();
    const reading = clientWithoutTimeouts(nodes).read({ signal: abort.signal });
    await waitFor('both requests', () => nodes.every(({ open }) => open.size === 1));
    abort.abort(new Error('enough'));
    await assert.rejects(reading, (error) => error === abort.signal.reason);
    await waitFor('the cancellation', () => nodes.every(({ open }) => open.size === 0));
  });

  it('a hedge may wait for all of waitMs, not only for its share', async (t) => {
    const next = await fakeNode(t, (res) => json(res, 200, ['a'], POSITION));
    const hanging = await hangingNode(t);
    await clientWithoutTimeouts([hanging, next]).read({ waitMs: 200_000 });
    assert.equal(hanging.seen.at(-1)?.headers.prefer, 'wait=100');
    assert.match(`${next.seen.at(-1)?.headers.prefer}`, /^wait=(1[4-9]\d|200)$/);
  });
});

describe('an open tail', { concurrency: true }, () => {
  /** A tail that has received a and b through a link, which drops all packets from then on. */
  async function stalledTail(t: TestContext) {
    const master = await healthyNode(t);
    const link = await new FaultyProxy(master.port).listen();
    t.after(() => link.close());
    const hanging = { url: `http://127.0.0.1:${link.port}` };
    const client = clientWithoutTimeouts([hanging, master]);
    const tail = await new RecordedTail(t, client).until(2);
    link.inject('half-open');
    return { master, hanging, client, tail };
  }

  it('leaves a node that a read has found unresponsive', async (t) => {
    const { master, client, tail } = await stalledTail(t);
    await client.read({ minSeq: 2 });
    await clientOf([master]).append('c');
    assert.deepEqual((await tail.until(3)).seqs, [1, 2, 3]);
  });

  it('leaves a hanging node when a read of another client has seen more elsewhere', async (t) => {
    const { master, hanging, tail } = await stalledTail(t);
    await clientOf([master]).append('c');
    await clientWithoutTimeouts([master, hanging]).read({ last: 0 });
    assert.deepEqual((await tail.until(3)).seqs, [1, 2, 3]);
  });

  it('stays at a node that responds, although a waiting read was served elsewhere', async (t) => {
    const current = await fakeNode(t, (res, { method, headers }) => {
      if (method === 'HEAD') res.writeHead(200, POSITION).end();
      else if (headers.accept === 'text/event-stream') {
        res.writeHead(200, POSITION).write('id: 1\ndata: {"seq":1,"message":"a"}\n\n');
      }
    });
    const other = await fakeNode(t, (res) =>
      json(res, 200, ['a', 'b'], { ...POSITION, 'log-length': '2' }),
    );
    const client = clientWithoutTimeouts([current, other]);
    await new RecordedTail(t, client).until(1);
    await waitFor('two checks of the node', async () => {
      await client.read({ minSeq: 2 });
      return current.seen.filter(({ method }) => method === 'HEAD').length >= 2;
    });
    assert(other.seen.every(({ headers }) => headers.accept !== 'text/event-stream'));
  });
});

describe('a node that is only slow', { concurrency: true }, () => {
  for (const [status, problem] of [
    [401, 'unauthorized'],
    [404, 'not-found'],
    [503, 'not-caught-up'],
  ] as const) {
    it(`still serves a local get that the next node rejects with ${status}`, async (t) => {
      const [slow, last] = [await hangingNode(t), await hangingNode(t)];
      const rejecting = await fakeNode(t, rejectWith(status, problem));
      const entry = clientWithoutTimeouts([slow, rejecting, last]).get(1, LOCAL);
      await waitFor('the last hedge', () => last.open.size === 1 && slow.open.size === 1);
      for (const res of slow.open) json(res, 200, { seq: 1, message: 'a' });
      assert.equal((await entry).message, 'a');
    });
  }

  it('fails with the error that a read without hedging would return', async (t) => {
    const [slow, last] = [await hangingNode(t), await hangingNode(t)];
    const rejecting = await fakeNode(t, rejectWith(403, 'forbidden'));
    const reading = clientWithoutTimeouts([slow, rejecting, last]).read({ minSeq: 1 });
    await waitFor('the last hedge', () => last.open.size === 1 && slow.open.size === 1);
    for (const res of slow.open) res.destroy();
    await assert.rejects(reading, { problem: 'forbidden' });
  });

  it('is preferred for members if it is the master and the other nodes have no list', async (t) => {
    const list = { epoch: 1, version: 0, members: [{ id: 'master' }], readers: [] };
    const health = { status: 'ok', nodeId: 'master', epoch: 1, length: 0 };
    const parked: ServerResponse[] = [];
    const master = await fakeNode(t, (res, { url }) => {
      if (url === '/health') json(res, 200, { ...health, secondaries: [] });
      else parked.push(res);
    });
    let isHedged = false;
    const secondary = await fakeNode(t, (res, { url }) => {
      isHedged ||= url === '/members';
      json(res, 200, url === '/health' ? { ...health, nodeId: 's1' } : { ...list, members: [] });
    });
    const members = clientWithoutTimeouts([secondary, master]).members();
    await waitFor('the hedge', () => isHedged && parked.length > 0);
    await secondary.client.health();
    for (const res of parked) json(res, 200, list);
    assert.deepEqual(await members, list);
  });
});

it('a read is not hedged while its body downloads', async (t) => {
  disableMasterSearch(t);
  const { mock } = t.mock.method(globalThis, 'fetch', async () => {
    const body = new ReadableStream(
      {
        pull(controller) {
          t.mock.timers.tick(2 * HEDGE_MS);
          controller.enqueue(Buffer.from('["a"]'));
          controller.close();
        },
      },
      { highWaterMark: 0 },
    );
    return new Response(body, { headers: POSITION });
  });
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const client = clientOf([{ url: 'http://a.invalid' }, { url: 'http://b.invalid' }]);
  assert.deepEqual((await client.read()).messages, ['a']);
  assert.equal(mock.callCount(), 1);
});
