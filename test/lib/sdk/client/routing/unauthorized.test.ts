/** A 401 ends a call only if it comes from the current master, or from all reachable nodes. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import {
  accept,
  clientOf,
  collected,
  fakeNode,
  type Handler,
  inTurn,
  json,
  rejectWith,
} from '../../../../../harness/sdk/client/support.ts';
import { startElected } from '../../../../../harness/support/nodes/local.ts';
import type { ReplicatedLogClient } from '../../../../../src/client.ts';

const UNAUTHORIZED = rejectWith(401, 'unauthorized');
const DOWN: Handler = (res) => res.destroy();
const BAD_GATEWAY: Handler = (res) => res.writeHead(502).end();
const EVENTS = { 'content-type': 'text/event-stream' };
const formatEvent = (seq: number) => `id: ${seq}\ndata: {"seq":${seq},"message":"m"}\n\n`;
const tags = ['t'];

const CALLS: Record<string, (client: ReplicatedLogClient) => Promise<unknown>> = {
  append: (client) => client.append('m', { tags }),
  read: (client) => client.read(),
  'local read': (client) => client.read({ readConcern: 'local' }),
  readAll: (client) => collected(client.readAll()),
  readCurrent: (client) => collected(client.readCurrent({ tags })),
  get: (client) => client.get(1),
  async tail(client) {
    for await (const entry of client.tail({ from: 1 })) return entry;
    return null;
  },
  decide: (client) => client.decide({ tags }, () => ({ message: 'm', tags })),
  consume(client) {
    const stop = new AbortController();
    return client.consume('c', { signal: stop.signal }, () => stop.abort());
  },
  consumers: (client) => client.consumers(),
};

/** Fake members that follow `state.master`, and pass all other requests to their handler. */
async function startMembers(t: TestContext, handlers: Record<string, Handler>) {
  const state = { master: { id: 'a', url: 'http://a.invalid', epoch: 1 } };
  const members = Object.keys(handlers).map((id) => ({ id, url: `http://${id}.invalid` }));
  const nodes = Object.entries(handlers).map(([nodeId, handler]) =>
    fakeNode(t, (res, seen, index) => {
      if (seen.url !== '/health' || handler === DOWN) return handler(res, seen, index);
      const { master } = state;
      const role = nodeId === master.id ? 'master' : 'secondary';
      const health = { status: 'ok', nodeId, role, epoch: master.epoch, length: 0 };
      json(res, 200, { ...health, master, members });
    }),
  );
  const elect = (id: string) => {
    state.master = { id, url: `http://${id}.invalid`, epoch: 2 };
  };
  return { nodes: await Promise.all(nodes), elect };
}

it('serves every call that the master accepts, and rejects every other with 401', async (t) => {
  const tokens = { API_TOKEN: 'api-token-0123456789', APPEND_TOKEN: 'old' };
  const [, master, first, other] = await startElected(t, tokens);
  await first.restart({ APPEND_TOKEN: 'new' });
  const connect = (token: string) => clientOf([first, other, master], { token });
  for (const [name, call] of Object.entries(CALLS)) {
    await assert.doesNotReject(call(connect('old')), name);
    await assert.rejects(call(connect('wrong')), { status: 401 }, name);
  }
  await assert.rejects(connect('new').append('m'), { status: 401 });
});

describe('while the master is down', () => {
  for (const [name, call] of Object.entries(CALLS)) {
    it(`${name} rejects with the 401 of all other members`, async (t) => {
      const { nodes } = await startMembers(t, { a: DOWN, b: UNAUTHORIZED, c: UNAUTHORIZED });
      await assert.rejects(call(clientOf(nodes)), { status: 401 });
    });
  }

  for (const name of ['append', 'readCurrent', 'tail', 'decide', 'consume']) {
    it(`${name} retries after the 401 of one member`, async (t) => {
      const c = rejectWith(503, 'no-master');
      const { nodes } = await startMembers(t, { a: DOWN, b: UNAUTHORIZED, c });
      const stop = new AbortController();
      const onRetry = () => stop.abort(new Error('retried'));
      const client = clientOf(nodes, { onRetry, signal: stop.signal });
      const outcome = await CALLS[name]?.(client).catch((error: Error) => error.message);
      assert.equal(outcome ?? stop.signal.reason.message, 'retried');
    });
  }
});

for (const [kind, other] of [
  ["a proxy's 502", BAD_GATEWAY],
  ["the 400 of a fixed master's secondary", rejectWith(400, 'bad-request')],
] as const) {
  it(`rejects a read with a 401, and not with ${kind}`, async (t) => {
    const nodes = [await fakeNode(t, UNAUTHORIZED), await fakeNode(t, other)];
    await assert.rejects(clientOf(nodes).read(), { status: 401 });
  });
}

describe('after the 401 of a former master', () => {
  async function replaceMaster(t: TestContext, b: Handler) {
    let a: Handler = accept;
    const { nodes, elect } = await startMembers(t, { a: (...all) => a(...all), b });
    const client = clientOf(nodes);
    await client.append('first');
    a = UNAUTHORIZED;
    elect('b');
    return client;
  }

  it('appends at the new master', async (t) => {
    const client = await replaceMaster(t, accept);
    assert.equal((await client.append('second')).status, 'acknowledged');
  });

  it('lists the consumers at another node', async (t) => {
    const client = await replaceMaster(t, (res) => json(res, 200, { consumers: [] }));
    assert.deepEqual(await client.consumers(), []);
  });
});

it('resumes a tail of batches whose node rejects the token after it has connected', async (t) => {
  const first = await fakeNode(
    t,
    inTurn((res) => res.writeHead(200, EVENTS).write(formatEvent(1)), UNAUTHORIZED),
  );
  const second = await fakeNode(t, (res, { headers }) =>
    headers.accept === 'application/json'
      ? json(res, 200, [])
      : res.writeHead(200, EVENTS).write(formatEvent(2)),
  );
  const seqs: number[] = [];
  for await (const { entries } of clientOf([first, second]).tailBatches({ from: 1 }))
    if (seqs.push(...entries.map(({ seq }) => seq)) === 2) break;
  assert.deepEqual(seqs, [1, 2]);
});
