/** Concurrent reads share a request, and give the results of single ones whatever happens to it. */
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import {
  clientOf,
  collected,
  disableStreamBackoff,
  QUICK,
  validateResponses,
} from '../../../../../harness/sdk/client/support.ts';
import { startProxy } from '../../../../../harness/support/http/http-proxy.ts';
import { startMaster } from '../../../../../harness/support/nodes/local.ts';
import { range } from '../../../../../harness/support/range.ts';
import { holdTimers } from '../../../../../harness/support/time.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import type { ReplicatedLogClient } from '../../../../../src/client.ts';
import { BulkStream } from '../../../../../src/lib/sdk/client/line-stream/bulk-stream.ts';
import { StreamOpener } from '../../../../../src/lib/sdk/client/line-stream/stream-opener.ts';
import { SILENCE_MS } from '../../../../../src/lib/sdk/client/read/read-coalescer.ts';

validateResponses();

/** Returns a client that has seen the node, behind a proxy. `respond` may take the place of `POST /reads`. */
async function setUp(t: TestContext, respond?: (res: ServerResponse) => void) {
  const master = await startMaster(t, []);
  const writer = clientOf([master]);
  await writer.append(['a', 'é\n"\\\u2028😀', 'c'], { tags: ['t'] });
  const proxy = await startProxy(t, (path, res) => {
    if (path !== '/reads' || respond === undefined) return master.url + path;
    respond(res);
    return null;
  });
  const log = clientOf([proxy], { signal: t.signal });
  await log.read();
  proxy.requests.length = 0;
  const listMethods = () =>
    proxy.requests
      .splice(0)
      .map(({ method }) => method)
      .join();
  return { log, writer, proxy, listMethods };
}

const getAll = async (log: ReplicatedLogClient) =>
  (await Promise.all([1, 2, 3].map((seq) => log.get(seq)))).map(({ seq }) => seq);

/** Reads until the client has a read stream, which then stays open. */
async function openStream(t: TestContext, log: ReplicatedLogClient) {
  disableStreamBackoff(t);
  // The pauses of a busy machine must neither keep a stream from opening nor replace it.
  const { noteRequest } = StreamOpener.prototype;
  t.mock.method(StreamOpener.prototype, 'noteRequest', function (this: StreamOpener) {
    noteRequest.call(this, 0);
  });
  t.mock.getter(BulkStream.prototype, 'isSpent', () => false);
  const { mock } = t.mock.method(BulkStream.prototype, 'sendAll');
  await waitFor('a read stream', async () => (await log.get(3)) && mock.callCount() > 0);
  return mock.calls[0]?.this as BulkStream;
}

describe('concurrent reads', () => {
  it('give the results and rejections of single ones, on a request and on a stream', async (t) => {
    const { log, writer } = await setUp(t);
    await writer.append('x'.repeat(70_000), { tags: ['large'] });
    await writer.trim(2);
    const calls: ((client: ReplicatedLogClient) => Promise<unknown>)[] = [
      (client) => client.read({ tags: ['t'] }),
      (client) => client.read({ limit: 2, readConcern: 'local' }),
      (client) => client.read({ from: 1 }),
      (client) => client.read({ limit: 1, minSeq: 2 }),
      (client) => client.read({ minSeq: 99, waitMs: 0 }),
      (client) => client.get(2),
      (client) => client.get(1, { readConcern: 'local' }),
      (client) => client.get(99),
      (client) => collected(client.readAll({ tags: ['t'], last: 1 })),
      (client) => collected(client.readAll({ tags: ['none'] })),
      (client) => collected(client.readCurrent({ tags: ['t'], allowTrimmed: true })),
      (client) => collected(client.readAll({ tags: ['large'] })),
    ];
    const describeError = ({ name, problem, status, start }: Record<string, unknown>) => ({
      name,
      problem,
      status,
      start,
    });
    const runAll = (choose: () => ReplicatedLogClient) =>
      Promise.all(calls.map((call) => call(choose()).catch(describeError)));
    const expected = await runAll(() => clientOf([{ url: writer.nodes[0] as string }]));
    assert.deepEqual(await runAll(() => log), expected);
    await openStream(t, log);
    assert.deepEqual(await runAll(() => log), expected);
  });

  it('share one request, while a single read and large pages are GETs', async (t) => {
    const { log, listMethods } = await setUp(t);
    assert.deepEqual([await getAll(log), listMethods()], [[1, 2, 3], 'POST']);
    await log.get(1);
    await Promise.all([log.read({ limit: 257 }), log.read({ last: 257 })]);
    assert.equal(listMethods(), 'GET,GET,GET');
  });

  it('are split into requests that the node does not decline', async (t) => {
    const { log, listMethods } = await setUp(t);
    await Promise.all(range(1, 1100).map(() => log.get(1, { readConcern: 'local' })));
    assert.equal(listMethods(), 'POST,POST,POST');
  });

  it('do not repeat a line that was too large', async (t) => {
    const { log, writer, proxy } = await setUp(t);
    await writer.append('x'.repeat(70_000));
    const read = () => Promise.all([log.get(4), log.get(1)]);
    for (const _ of range(1, 12)) await read();
    assert.equal(proxy.reads.filter((path) => path.startsWith('/messages/4')).length, 13);
  });

  it('send no line that waits for a seq in a request with a complete body', async (t) => {
    const { log, writer, proxy, listMethods } = await setUp(t);
    const waiting = log.read({ from: 4, minSeq: 4, waitMs: 60_000 });
    await log.read({ minSeq: 3 });
    await waitFor('the GET of the waiting read', () => proxy.requests.length === 2);
    assert.equal(listMethods(), 'POST,GET');
    await writer.append('late');
    assert.deepEqual((await waiting).messages, ['late']);
  });

  it('cancel their request when all are aborted', async (t) => {
    const responses: ServerResponse[] = [];
    const { log, listMethods } = await setUp(t, (res) => responses.push(res));
    holdTimers(t, SILENCE_MS);
    const controller = new AbortController();
    const reads = Promise.allSettled(
      [1, 2].map((seq) => log.get(seq, { signal: controller.signal })),
    );
    await waitFor('the request', () => responses.length === 1);
    controller.abort('stop');
    assert.deepEqual(await reads, Array(2).fill({ status: 'rejected', reason: 'stop' }));
    await waitFor('its end', () => responses[0]?.destroyed === true);
    assert.equal(listMethods(), 'POST');
  });

  const FAILURES: Record<string, (res: ServerResponse) => void> = {
    'is rejected with 404': (res) => res.writeHead(404).end(),
    'gets 502': (res) => res.writeHead(502).end(),
    'gets a web page': (res) => res.end('<html>\n'),
    'gets no results': (res) => res.end(),
    'is reset': (res) => res.destroy(),
  };
  for (const [failure, respond] of Object.entries(FAILURES)) {
    it(`become GETs, and avoid the route, if their request ${failure}`, async (t) => {
      const { log, listMethods } = await setUp(t, respond);
      assert.deepEqual([await getAll(log), listMethods()], [[1, 2, 3], 'POST,GET,GET,GET']);
      assert.deepEqual([await getAll(log), listMethods()], [[1, 2, 3], 'GET,GET,GET']);
    });
  }

  it('become GETs with the rest of their wait if their request hangs', async (t) => {
    const { log, proxy } = await setUp(t, () => {});
    const expire = holdTimers(t, SILENCE_MS);
    const reads = Promise.all([1, 2].map((seq) => log.get(seq, { waitMs: 30_000 })));
    await waitFor('the request', () => proxy.requests.length === 1);
    const now = performance.now.bind(performance);
    t.mock.method(performance, 'now', () => now() + 30_000);
    // The first expiry takes the jump of the clock for a blocked process.
    await waitFor('the GETs', () => expire() === 0);
    assert.equal((await reads).length, 2);
    assert.deepEqual(
      proxy.requests.slice(1).map(({ headers }) => headers.prefer),
      ['wait=0', 'wait=0'],
    );
  });
});

describe('a read stream', () => {
  it('serves other reads while one waits, and cancels only an aborted one', async (t) => {
    const { log, writer } = await setUp(t);
    const stream = await openStream(t, log);
    const controller = new AbortController();
    const wait = (signal?: AbortSignal) => log.read({ from: 4, minSeq: 4, waitMs: 60_000, signal });
    const [waiting, aborted] = [wait(), wait(controller.signal)];
    assert.deepEqual(await getAll(log), [1, 2, 3]);
    assert.equal(stream.openLines, 2);
    controller.abort('stop');
    await assert.rejects(aborted, (reason) => reason === 'stop');
    assert.equal(stream.openLines, 1);
    await writer.append('late');
    assert.deepEqual((await waiting).messages, ['late']);
  });

  it('that is cut leaves its waiting read to a GET', async (t) => {
    const { log, writer, proxy } = await setUp(t);
    const stream = await openStream(t, log);
    const waiting = log.read({ from: 4, minSeq: 4, waitMs: 60_000 });
    await waitFor('the line', () => stream.openLines === 1);
    for (const req of proxy.requests) if (!req.complete) req.socket.destroy();
    await waitFor('the GET', () => proxy.requests.some(({ url }) => url?.includes('minSeq')));
    await writer.append('late');
    assert.deepEqual((await waiting).messages, ['late']);
  });

  it('is closed by a read that times out, so that the next read uses another connection', async (t) => {
    const { log, proxy } = await setUp(t);
    const stream = await openStream(t, log);
    for (const req of proxy.requests) if (!req.complete) req.pause();
    const expire = holdTimers(t, QUICK.timeoutMs);
    const reading = assert.rejects(log.get(1, { readConcern: 'local' }), { name: 'NoAnswerError' });
    await waitFor('the line', () => stream.openLines === 1);
    expire();
    await reading;
    assert.equal(stream.isOpen, false);
    assert.equal((await log.get(1)).seq, 1);
  });

  it('does not bypass a stub of fetch', async (t) => {
    const { log } = await setUp(t);
    await openStream(t, log);
    t.mock.method(globalThis, 'fetch', async () => new Response('', { status: 403 }));
    await assert.rejects(getAll(log), { status: 403 });
  });
});
