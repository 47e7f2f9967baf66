/** Appends keep their call order without waiting for each other's write concern, behind proxies and across failures. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Fault,
  type ProxyRules,
  startLossyProxy,
} from '../../../harness/sdk/client/lossy-proxy.ts';
import { clientOf, disableStreamBackoff, QUICK } from '../../../harness/sdk/client/support.ts';
import {
  append,
  assertStatus,
  messages,
  post,
  setFaults,
} from '../../../harness/support/http/client.ts';
import { startCluster, startRecovered } from '../../../harness/support/nodes/local.ts';
import { range } from '../../../harness/support/range.ts';
import { DEADLINE_MS, waitFor } from '../../../harness/support/wait.ts';
import { SendQueue } from '../../../src/lib/sdk/client/append/send-queue.ts';
import { NodePool } from '../../../src/lib/sdk/client/routing/node-pool.ts';
import { Transport } from '../../../src/lib/sdk/client/transport.ts';

const TEXTS = range(1, 20).map(String);

/** Each line of a bulk request has its own `Prefer`. The client writes whole lines. */
function removeLongWaits(): TransformStream<Uint8Array, Uint8Array> {
  return new TransformStream({
    transform(chunk, output) {
      const lines = Buffer.from(chunk).toString();
      output.enqueue(Buffer.from(lines.replace(/"prefer":"wait=[1-9][^"]*",?/g, '')));
    },
  });
}

describe('an append does not wait for the write concern of another', () => {
  const cases: Record<string, Omit<ProxyRules, 'target'> & { outlastsPoll?: boolean }> = {
    'that streams': {},
    'that buffers': { buffers: true },
    'that buffers and allows only /messages': { buffers: true, blocksBulk: true },
    'that buffers, while a secondary fails for longer than one poll': {
      buffers: true,
      outlastsPoll: true,
    },
  };
  for (const [kind, { outlastsPoll, ...rules }] of Object.entries(cases)) {
    it(`behind a proxy ${kind}`, async (t) => {
      const { master, s1 } = await startCluster(t, { count: 1 });
      await setFaults(s1, { errorRate: 1 });
      const proxy = await startLossyProxy(t, { target: () => master.url, ...rules });
      // The master's wait never ends, so a client that needs the response to a blocked request hangs.
      // A wait that ended would also cause a poll, whose receipt is a duplicate.
      const { fetch } = globalThis;
      t.mock.method(globalThis, 'fetch', (url: string, init: RequestInit) => {
        const headers = { ...(init.headers as Record<string, string>) };
        if (/^wait=[1-9]/.test(headers.prefer ?? '')) delete headers.prefer;
        const body =
          init.body instanceof ReadableStream
            ? init.body.pipeThrough(removeLongWaits())
            : init.body;
        return fetch(url, { ...init, headers, body } as RequestInit);
      });
      const client = clientOf([proxy], {
        signal: AbortSignal.timeout(DEADLINE_MS),
        onRetry: () => {},
      });
      const blocked = [client.append('alone', { w: 2 })];
      await waitFor('the first append', async () => (await messages(master)).length === 1);
      blocked.push(...TEXTS.map((text) => client.append([text, text], { w: 2 })));
      await waitFor('the batches', async () => (await messages(master)).length === 41);
      blocked.push(client.append('same moment', { w: 2 }));
      assert.equal((await client.append('quick', { w: 1 })).status, 'acknowledged');
      if (outlastsPoll) {
        // As long as the client's first poll, and begun later.
        const init = { headers: { prefer: 'wait=2' } };
        assert.equal((await fetch(`${master.url}/messages/1?w=2`, init)).status, 202);
      }
      await setFaults(s1, { errorRate: 0 });
      for (const { status, isDuplicate } of await Promise.all(blocked))
        assert.deepEqual([status, isDuplicate], ['acknowledged', false]);
      assert.deepEqual(await messages(master), [
        'alone',
        ...TEXTS.flatMap((text) => [text, text]),
        'same moment',
        'quick',
      ]);
    });
  }
});

describe('unawaited appends keep their call order', () => {
  it('through an outage', async (t) => {
    const master = await startRecovered(t, []);
    let fault: Fault = 'bad-gateway';
    const proxy = await startLossyProxy(t, { target: () => master.url, fault: () => fault });
    const client = clientOf([proxy], { onRetry: () => {}, backoffMaxMs: 200 });
    const appends = [];
    for (const [index, text] of range(1, 60).map(String).entries()) {
      appends.push(client.append(text, index % 7 === 0 ? { w: 'all', expectedLength: index } : {}));
      await sleep(5);
    }
    fault = null;
    await Promise.all(appends);
    assert.deepEqual(await messages(master), range(1, 60).map(String));
  });

  it('after an unnoticed failover to a master that lacks earlier appends', async (t) => {
    const { master: before, s1 } = await startCluster(t, { count: 1 });
    const { master: after } = await startCluster(t, { count: 1 });
    await setFaults(s1, { errorRate: 1 });
    let master = before;
    const client = clientOf([await startLossyProxy(t, { target: () => master.url })]);
    const appends = [client.append('a', { w: 2 })];
    await client.append('placed', { w: 2, waitMs: 0 });
    master = after;
    appends.push(client.append('b', { w: 2 }));
    await Promise.all(appends);
    assert.deepEqual(await messages(after), ['a', 'b']);
  });

  it('behind a proxy with a 1 MiB body limit, without any 413', async (t) => {
    const master = await startRecovered(t, []);
    const proxy = await startLossyProxy(t, { target: () => master.url, bodyBytesMax: 1024 * 1024 });
    const client = clientOf([proxy]);
    const texts = range(1, 600).map((index) => `${index}${'語'.repeat(1000)}`);
    await Promise.all(texts.map((text) => client.append(text)));
    assert.deepEqual(await messages(master), texts);
    // The attempt to open a bulk stream gets no response from this proxy.
    assert.deepEqual(
      proxy.requests.filter(({ status }) => status >= 300),
      [],
    );
  });

  it('when a 413 splits their request, and only an oversized append fails', async (t) => {
    const master = await startRecovered(t, []);
    const proxy = await startLossyProxy(t, { target: () => master.url, bodyBytesMax: 20_000 });
    const client = clientOf([proxy], { onRetry: () => assert.fail('a split needs no backoff') });
    const texts = range(1, 1000).map((index) => (index === 500 ? 'x'.repeat(30_000) : `${index}`));
    const outcomes = await Promise.allSettled(texts.map((text) => client.append(text)));
    const failed = outcomes.flatMap((outcome, index) =>
      outcome.status === 'rejected' ? [[index, outcome.reason.status]] : [],
    );
    assert.deepEqual(failed, [[499, 413]]);
    assert.deepEqual(await messages(master), texts.toSpliced(499, 1));
    assert(proxy.requests.length < 30, `${proxy.requests.length} requests`);
  });
});

describe('Log-After-Key', () => {
  it('rejects an append with 412 unless the log has that key', async (t) => {
    const master = await startRecovered(t, []);
    const after = { 'log-after-key': '"first"' };
    const bulk = { messages: ['c', 'd'], keys: ['c', 'd'] };
    await assertStatus('412 out-of-order', append(master, { message: 'b' }, after));
    await assertStatus('412 out-of-order', post(`${master.url}/appends`, bulk, after));
    await assertStatus(
      '400 bad-idempotency-key',
      append(master, { message: 'b' }, { 'log-after-key': 'k'.repeat(256) }),
    );
    await assertStatus('201 ok', append(master, { message: 'a' }, { 'idempotency-key': 'first' }));
    await assertStatus('201 ok', append(master, { message: 'b' }, after));
    await assertStatus('200 ok', post(`${master.url}/appends`, bulk, after));
    assert.deepEqual(await messages(master), ['a', 'b', 'c', 'd']);
  });
});

describe('the append queue', () => {
  it('waits for the bulk stream when the route to the master changes', async (t) => {
    disableStreamBackoff(t);
    const { master, s1 } = await startCluster(t, { count: 1 });
    const [first, second] = [
      await startLossyProxy(t, { target: () => master.url }),
      await startLossyProxy(t, { target: () => master.url }),
    ];
    const transport = new Transport({
      ...QUICK,
      token: undefined,
      tailCheckMs: DEADLINE_MS,
      onRetry: () => {},
    });
    const nodes = new NodePool([first.url], transport, undefined);
    let { url } = first;
    let lookups = 0;
    t.mock.method(nodes, 'master', async () => {
      lookups += 1;
      // A queue that spins would block the process; this ends its call instead.
      assert(url === first.url || lookups < 100, 'the queue spins');
      return { url, isKnown: true, epoch: null };
    });
    const queue = new SendQueue(transport, nodes, undefined, () => {});
    await setFaults(s1, { errorRate: 1 });
    for (let requests = -1; requests !== first.requests.length;) {
      requests = first.requests.length;
      await queue.append('until one needs no request', { w: 1 });
    }
    const blocked = queue.append('blocked', { w: 2 });
    await waitFor('its line', async () => (await messages(master)).includes('blocked'));
    [url, lookups] = [second.url, 0];
    await queue.append('later', { w: 1 });
    await setFaults(s1, { errorRate: 0 });
    await blocked;
    assert.deepEqual((await messages(master)).slice(-2), ['blocked', 'later']);
  });

  it('keeps coalescing after a node has rejected an oversized message of a batch', async (t) => {
    const { master, s1 } = await startCluster(t, { count: 1, master: { MAX_MESSAGE_BYTES: 10 } });
    await setFaults(s1, { errorRate: 1 });
    const proxy = await startLossyProxy(t, { target: () => master.url });
    const client = clientOf([proxy], { signal: t.signal });
    // Beside an unsettled append, a batch is sent to POST /appends.
    client.append('waits', { w: 2 }).catch(() => {});
    await client.append('placed', { w: 1 });
    await assert.rejects(client.append(['a', 'x'.repeat(11)], { w: 1 }), { status: 413 });
    const before = proxy.requests.length;
    await Promise.all(range(1, 100).map(() => client.append('a', { w: 1 })));
    assert(proxy.requests.length - before < 10, `${proxy.requests.length - before} requests`);
  });
});
