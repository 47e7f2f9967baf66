/** A busy worker uses a pull stream where the route supports it, and no delivery suffers from that. */
import assert from 'node:assert/strict';
import type { Transformer } from 'node:stream/web';
import { describe, it, type TestContext } from 'node:test';
import { gate, mockPauses, startWorker } from '../../../harness/sdk/client/consume/support.ts';
import {
  clientOf,
  disableStreamBackoff,
  seqsOf,
  validateResponses,
} from '../../../harness/sdk/client/support.ts';
import { startProxy } from '../../../harness/support/http/http-proxy.ts';
import { startCluster } from '../../../harness/support/nodes/local.ts';
import { processes } from '../../../harness/support/nodes/processes.ts';
import { range } from '../../../harness/support/range.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import type { ReplicatedLogClient } from '../../../src/client.ts';
import { BulkStream } from '../../../src/lib/sdk/client/line-stream/bulk-stream.ts';
import { PULL_RESULT_BYTES_MAX } from '../../../src/lib/server/api/limits.ts';

validateResponses();

const BATCH = range(1, 50).map(String);
/** A stream opens only if pulls take less than 100 ms, which replication exceeds on a busy machine. */
const LONE_MASTER = { count: 0 };
const ONE_KEY = { tags: ['key:1'], w: 'majority' } as const;

/** A worker on one key, which records its retries and the lines that it sends. */
function startBusyWorker(
  t: TestContext,
  nodes: readonly { readonly url: string }[],
  producer: ReplicatedLogClient,
  handler: (message: string) => void | Promise<void> = () => {},
) {
  disableStreamBackoff(t);
  const send = t.mock.method(BulkStream.prototype, 'send');
  const lines = () => send.mock.calls.filter((call) => call.arguments[0].startsWith('{"pull":'));
  const retries: unknown[] = [];
  const client = clientOf(nodes, { onRetry: (retry: unknown) => retries.push(retry) });
  const options = { orderBy: 'key:', ackTimeoutMs: 3_600_000 };
  const worker = startWorker(t, client, options, ({ message }) => handler(message));
  let length = 0;
  const append = async (messages: readonly string[]) => {
    length += (await producer.append(messages, ONE_KEY)).count;
  };
  const consume = async (messages: readonly string[]) => {
    await append(messages);
    await worker.until(length);
  };
  /** Keeps the worker busy until it has sent more lines. */
  const untilStreaming = async () => {
    const before = lines().length;
    await waitFor('a pull stream', async () => {
      await consume(BATCH);
      return lines().length > before + 10;
    });
  };
  /** Stops the worker, and checks that it got each message once, in order, and acknowledged it. */
  const verify = async () => {
    await worker.until(length);
    await worker.stop();
    assert.deepEqual(seqsOf(worker.entries), range(1, length));
    assert.deepEqual(new Set(worker.entries.map(({ attempt }) => attempt)), new Set([1]));
    const { inFlight, backlog } = await producer.consumer('jobs');
    assert.deepEqual([inFlight, backlog], [0, 0]);
  };
  return { lines, retries, append, consume, untilStreaming, verify };
}

async function startBehindProxy(t: TestContext, buffersRequest = false, cluster = LONE_MASTER) {
  const { master } = await startCluster(t, cluster);
  const proxy = await startProxy(t, master, { buffersRequest });
  const haveEnded = () => proxy.requests.every(({ complete, destroyed }) => complete || destroyed);
  return { proxy, haveEnded, producer: clientOf([master]) };
}

/** Until the test ends, the response of a pull stream fails instead of delivering a chunk with this text. */
function cutStreamsAt(t: TestContext, text: string, onCut: () => void) {
  const cuts = { count: 0 };
  const transform: Transformer<Uint8Array, Uint8Array>['transform'] = (chunk, controller) => {
    if (!Buffer.from(chunk).includes(text)) return controller.enqueue(chunk);
    cuts.count += 1;
    onCut();
    throw new TypeError('terminated');
  };
  const realFetch = fetch;
  t.mock.method(globalThis, 'fetch', async (url: string, init: RequestInit) => {
    const response = await realFetch(url, init);
    if (!String(url).endsWith('/pull-stream')) return response;
    return new Response(response.body?.pipeThrough(new TransformStream({ transform })), response);
  });
  return cuts;
}

describe('a busy worker', () => {
  it('switches to a pull stream, and closes it when it stops', async (t) => {
    const { proxy, haveEnded, producer } = await startBehindProxy(t);
    const worker = startBusyWorker(t, [proxy], producer);
    await worker.untilStreaming();
    await worker.verify();
    assert.deepEqual(worker.retries, []);
    await waitFor('the stream to close', haveEnded);
  });

  it('returns to plain long polls when it is idle', async (t) => {
    const { proxy, haveEnded, producer } = await startBehindProxy(t);
    const worker = startBusyWorker(t, [proxy], producer);
    await worker.untilStreaming();
    await waitFor('a plain long poll', () => {
      return haveEnded() && `${proxy.requests.at(-1)?.headers.prefer}`.startsWith('wait=');
    });
    await worker.consume(['late']);
    await worker.verify();
  });

  it('replaces a stream that has become old, without a retry', async (t) => {
    // The nodes must not share the mocked clock.
    const { master } = await processes.startCluster(t, LONE_MASTER);
    const pause = mockPauses(t);
    let linesBefore = 0;
    const worker = startBusyWorker(t, [master], clientOf([master]), (message) => {
      if (message !== 'pause') return;
      pause(4001);
      linesBefore = worker.lines().length;
    });
    await worker.untilStreaming();
    await worker.consume(['pause']);
    await worker.untilStreaming();
    const streams = worker.lines().map((call) => call.this);
    assert.notEqual(streams[linesBefore], streams[linesBefore - 1]);
    await worker.verify();
    assert.deepEqual(worker.retries, []);
  });

  it('uses plain requests behind a proxy that buffers request bodies', async (t) => {
    const { proxy, haveEnded, producer } = await startBehindProxy(t, true);
    const worker = startBusyWorker(t, [proxy], producer);
    await waitFor('an attempt to open a stream', async () => {
      await worker.consume(BATCH);
      return proxy.requests.some(({ headers }) => headers['content-type']?.endsWith('ndjson'));
    });
    await worker.consume(BATCH);
    await worker.verify();
    assert.deepEqual([worker.lines().length, worker.retries], [0, []]);
    await waitFor('the stream to close', haveEnded);
  });

  it('needs one plain pull for each message of a chain', async (t) => {
    const { proxy, producer } = await startBehindProxy(t, true, { count: 2 });
    const worker = startBusyWorker(t, [proxy], producer);
    for (const message of BATCH) await worker.consume([message]);
    const pulls = proxy.requests.filter(({ url }) => url?.endsWith('/pull'));
    assert(pulls.length < 1.5 * BATCH.length, `${pulls.length} pulls`);
    await worker.verify();
  });

  it('gets a message that is too large for a line', async (t) => {
    const { master } = await startCluster(t, LONE_MASTER);
    const sizes = new Set<number>();
    const worker = startBusyWorker(t, [master], clientOf([master]), ({ length }) => {
      sizes.add(length);
    });
    await worker.untilStreaming();
    await worker.consume([...BATCH, 'x'.repeat(PULL_RESULT_BYTES_MAX), ...BATCH]);
    await worker.verify();
    assert(sizes.has(PULL_RESULT_BYTES_MAX));
    assert.deepEqual(worker.retries, []);
  });

  for (const isForwarded of [false, true]) {
    const route = isForwarded ? 'another member' : 'the master';
    it(`recovers a result that is lost in a cut through ${route}, at no attempt or retry`, async (t) => {
      const members = await processes.startMembers(t);
      const master = await members.waitUntilHealthy();
      let target = master;
      const proxy = await startProxy(t, (path) => target.url + path);
      const cuts = cutStreamsAt(t, '"message":"cut"', () => {
        if (isForwarded) [target = master] = members.others(master);
      });
      const worker = startBusyWorker(t, [proxy], clientOf([master]));
      await waitFor('a lost result', async () => {
        await worker.consume([...BATCH, 'cut']);
        return cuts.count > 0;
      });
      await worker.verify();
      assert.deepEqual(worker.retries, []);
    });
  }

  it('follows the master through a leadership transfer, at no attempt', async (t) => {
    const { nodes } = await processes.startMembers(t);
    const producer = clientOf(nodes);
    const reached = gate();
    const worker = startBusyWorker(t, nodes, producer, (message) => {
      if (message === 'now') reached.open();
    });
    await worker.untilStreaming();
    await worker.append([...BATCH, 'now', ...BATCH, ...BATCH, ...BATCH]);
    await reached.opened;
    await producer.handOver();
    await worker.consume(BATCH);
    await worker.verify();
  });

  it('opens no stream to a member that forwards its pulls', async (t) => {
    const members = await processes.startMembers(t);
    const producer = clientOf(members.nodes);
    const [follower] = members.others(await members.master());
    const proxy = await startProxy(t, follower as { url: string });
    const worker = startBusyWorker(t, [proxy], producer);
    await worker.consume(BATCH);
    await worker.verify();
    const types = proxy.requests.map(({ headers }) => `${headers['content-type']}`);
    assert(!types.some((type) => type.endsWith('ndjson')));
  });
});
