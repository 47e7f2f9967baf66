/** A client with `timeoutMs` whose reads are aborted sooner. The clock and `fetch` are fakes. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ReplicatedLogClient } from '../../../../../src/client.ts';
import { PROBE_LINGER_MS } from '../../../../../src/lib/sdk/client/read/silence-check.ts';

const STEP_MS = 100;
const HANGS_MS = 1e9;
/** A linearizable read is hedged to any node, so it needs no such check. */
const readConcern = 'local';

/** The response of a node whose only message is its name. */
function buildResponse(name: string, path: string, init: RequestInit): Response {
  const headers = { 'log-length': '1', 'log-epoch': '1' };
  const entry = JSON.stringify({ seq: 1, message: name });
  const accept = new Headers(init.headers).get('accept');
  if (init.method === 'POST')
    return Response.json({ seq: 1, epoch: 1, w: 1, acked: [name], pending: [] }, { status: 201 });
  if (path === '/health') {
    const role = name === 'master' ? { secondaries: [] } : {};
    return Response.json({ status: 'ok', nodeId: name, epoch: 1, length: 1, ...role });
  }
  if (accept === 'application/json' && path === '/messages')
    return Response.json([name], { headers });
  return new Response(accept === 'text/event-stream' ? `id: 1\ndata: ${entry}\n\n` : `${entry}\n`, {
    headers,
  });
}

/** Resolves with the name of the node that has served the call. */
type Call = (client: ReplicatedLogClient, signal: AbortSignal) => Promise<unknown>;

const CALLS = {
  read: async (client, signal) => (await client.read({ readConcern, signal })).messages[0],
  readAll: async (client, signal) =>
    (await client.readAll({ readConcern, signal }).next()).value?.message,
  tail: async (client, signal) => (await client.tail({ signal }).next()).value?.message,
  health: async (client, signal) => (await client.health(undefined, { signal })).nodeId,
} satisfies Record<string, Call>;

function setUp(t: TestContext, names = ['master', 's1']) {
  const master = { latencyMs: HANGS_MS, requests: [] as AbortSignal[] };
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.mock.method(globalThis, 'fetch', async (url: string, init: RequestInit) => {
    const { hostname, pathname } = new URL(url);
    const name = hostname.replace('.invalid', '');
    if (name === 'down') throw new TypeError('fetch failed');
    if (name === 'master') {
      master.requests.push(init.signal as AbortSignal);
      if (master.latencyMs > 0)
        await new Promise((resolve) => setTimeout(resolve, master.latencyMs));
    }
    return buildResponse(name, pathname, init);
  });
  const nodes = names.map((name) => `http://${name}.invalid`);
  const client = new ReplicatedLogClient({ nodes, timeoutMs: 5000, onRetry: () => {} });
  const advance = async (ms: number) => {
    await setImmediate();
    for (let passedMs = 0; passedMs < ms; passedMs += STEP_MS) {
      nowMs += STEP_MS;
      t.mock.timers.tick(STEP_MS);
      await setImmediate();
    }
  };
  /** Makes `count` calls in turn, and aborts each after `limitMs`. */
  const run = async (
    count: number,
    { call = CALLS.read as Call, limitMs = 2000, pauseMs = 0 } = {},
  ) => {
    const results = [];
    while (results.length < count) {
      const abort = new AbortController();
      const result = call(client, abort.signal).catch((reason) => reason);
      await advance(limitMs);
      abort.abort('aborted');
      results.push(await result);
      await advance(pauseMs);
    }
    return results;
  };
  return { master, client, advance, run };
}

const aborted = (count: number) => Array(count).fill('aborted');

describe('with a signal that is shorter than timeoutMs', () => {
  for (const [name, call] of Object.entries(CALLS)) {
    it(`${name} leaves a hanging master, and returns when it responds`, async (t) => {
      const { master, run } = setUp(t);
      assert.deepEqual(await run(6, { call }), [...aborted(4), 's1', 's1']);
      master.latencyMs = 0;
      assert.equal((await run(2, { call })).at(-1), 'master');
    });
  }

  it('infrequent reads leave a hanging master, and their pauses do not count', async (t) => {
    assert.deepEqual(await setUp(t).run(4, { pauseMs: 10_000 }), [...aborted(3), 's1']);
  });

  it('reads leave a hanging master that follows a node that is down', async (t) => {
    assert.deepEqual(await setUp(t, ['down', 'master', 's1']).run(5), [...aborted(4), 's1']);
  });

  it('hedged gets do not move reads back to the hanging master', async (t) => {
    const call: Call = (client, signal) => {
      client.get(1, { readConcern }).catch(() => {});
      return CALLS.read(client, signal);
    };
    const results = await setUp(t).run(20, { call, limitMs: 400 });
    assert.deepEqual(results.slice(-3), ['s1', 's1', 's1']);
  });

  it('concurrent reads count their time once', async (t) => {
    const call: Call = (client, signal) =>
      Promise.race([1, 2, 3].map(() => CALLS.read(client, signal)));
    assert.deepEqual(await setUp(t).run(5, { call }), [...aborted(4), 's1']);
  });

  it('reads stay at a slow master that responds within timeoutMs', async (t) => {
    const { master, run } = setUp(t);
    master.latencyMs = 4500;
    assert.deepEqual(await run(10), aborted(10));
    assert.deepEqual(await run(1, { limitMs: 5000 }), ['master']);
  });

  const responses: Record<string, (client: ReplicatedLogClient) => Promise<unknown>> = {
    'an append': (client) => client.append('a'),
    'a get': (client) => client.get(1, { readConcern }),
  };
  for (const [name, send] of Object.entries(responses)) {
    it(`reads stay at a master that serves ${name} between its pauses`, async (t) => {
      const { master, client, run } = setUp(t);
      for (let round = 0; round < 3; round += 1) {
        master.latencyMs = HANGS_MS;
        assert.deepEqual(await run(3), aborted(3));
        master.latencyMs = 0;
        await send(client);
      }
    });
  }

  it('no request stays open after the last read, so the process can exit', async (t) => {
    const { master, advance, run } = setUp(t);
    await run(2);
    await advance(PROBE_LINGER_MS);
    assert(master.requests.every((signal) => signal.aborted));
  });
});
