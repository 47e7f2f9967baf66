/** A few jobs per second use streams too, but only in a process that stays alive anyway. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { mockPauses, startWorker } from '../../harness/sdk/client/consume/support.ts';
import { clientOf, disableStreamBackoff, seqsOf } from '../../harness/sdk/client/support.ts';
import { CommandRun } from '../../harness/support/command.ts';
import { messages } from '../../harness/support/http/client.ts';
import { startProxy } from '../../harness/support/http/http-proxy.ts';
import { processes } from '../../harness/support/nodes/processes.ts';
import { range } from '../../harness/support/range.ts';
import { commandOf } from '../../harness/support/runtime.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { BulkStream } from '../../src/lib/sdk/client/line-stream/bulk-stream.ts';

const PROGRAM = join(import.meta.dirname, 'ordinary-traffic-program.ts');
/** Longer than the idle times of both kinds of stream. */
const PAUSE_MS = 120;

/** A client with a worker, whose jobs are `PAUSE_MS` apart. It records its retries and its lines. */
function startService(t: TestContext, node: { readonly url: string }) {
  const send = t.mock.method(BulkStream.prototype, 'send');
  const listStreams = (isPull: boolean) =>
    send.mock.calls
      .filter((call) => call.arguments[0].startsWith('{"pull":') === isPull)
      .map((call) => call.this as BulkStream);
  const retries: unknown[] = [];
  const client = clientOf([node], { onRetry: (retry: unknown) => retries.push(retry) });
  const worker = startWorker(t, client, {}, () => {});
  let length = 0;
  const runJob = async (pause: () => unknown = () => sleep(PAUSE_MS)) => {
    await pause();
    length += 1;
    await client.append(String(length));
    await worker.until(length);
  };
  /** Runs jobs until a new bulk stream and a new pull stream have each carried three lines. */
  const untilStreaming = async () => {
    send.mock.resetCalls();
    const hasThreeLines = (streams: BulkStream[]) =>
      streams.filter((stream) => stream === streams.at(-1)).length >= 3;
    await waitFor('both streams', async () => {
      await runJob();
      return [listStreams(false), listStreams(true)].every(hasThreeLines);
    });
  };
  const verify = async () => {
    await worker.stop();
    assert.deepEqual(seqsOf(worker.entries), range(1, length));
    assert.deepEqual(await messages(node), range(1, length).map(String));
    assert.deepEqual(retries, []);
  };
  return { runJob, untilStreaming, listStreams, verify, worker };
}

describe('a service with pauses between its jobs', () => {
  it('sends its appends and pulls on streams, and ends them after its last job', async (t) => {
    disableStreamBackoff(t);
    const proxy = await startProxy(t, await processes.startRecovered(t, []));
    const service = startService(t, proxy);
    await service.untilStreaming();
    await service.verify();
    await waitFor('the streams to end', () =>
      proxy.requests.every(({ complete, destroyed }) => complete || destroyed),
    );
  });

  it('replaces an old stream after a single plain request', async (t) => {
    disableStreamBackoff(t);
    const service = startService(t, await processes.startRecovered(t, []));
    await service.untilStreaming();
    const old = service.listStreams(false).at(-1) as BulkStream;
    t.mock.getter(old, 'isSpent', () => true);
    await waitFor('the old stream to close', () => !old.isOpen);
    const opened = t.mock.method(globalThis, 'fetch');
    await service.runJob(() => {});
    await waitFor('a new stream', () =>
      opened.mock.calls.some(({ arguments: [url] }) => `${url}`.endsWith('/appends')),
    );
    await service.verify();
  });

  it('does not delay a node that stops', async (t) => {
    disableStreamBackoff(t);
    const master = await processes.startRecovered(t, []);
    const service = startService(t, master);
    await service.untilStreaming();
    const stream = service.listStreams(false).at(-1) as BulkStream;
    // Otherwise the client would end the stream itself.
    t.mock.method(stream, 'close', () => {});
    await master.stop();
    assert.deepEqual(
      master.log.filter(({ level }) => level !== 'info'),
      [],
    );
    await waitFor('the node to end the stream', () => !stream.isOpen);
  });

  it('tries each stream only once in 30 s behind a proxy that buffers requests', async (t) => {
    const proxy = await startProxy(t, await processes.startRecovered(t, []), {
      buffersRequest: true,
    });
    const streamsTo = (path: string) =>
      proxy.requests.filter(
        ({ url, headers }) => url?.endsWith(path) && headers['content-length'] === undefined,
      );
    const pause = mockPauses(t);
    const closed = t.mock.method(BulkStream.prototype, 'close');
    const service = startService(t, proxy);
    const runJob = () => service.runJob(() => pause(PAUSE_MS));
    await waitFor('a failed bulk stream', async () => {
      await runJob();
      return streamsTo('/appends').length > 0 && closed.mock.callCount() >= 2;
    });
    for (const _ of range(1, 30)) await runJob();
    assert.equal(streamsTo('/appends').length, 1);
    await service.verify();
  });
});

describe('a program with pauses between its appends', { concurrency: true }, () => {
  const run = async (t: TestContext, ...args: string[]) => {
    const { url } = await processes.startRecovered(t, []);
    return new CommandRun(t, [...commandOf(PROGRAM), url, ...args], {}).succeeded();
  };

  it('opens no stream if it is a script', async (t) => {
    assert.equal(await run(t, 'nothing'), 'plain\nmay exit\n');
  });

  it('gets plain requests through a pool of one connection', async (t) => {
    assert.equal(await run(t, 'server', 'one connection'), 'plain\nmay exit\n');
  });

  for (const company of ['worker', 'tail', 'server']) {
    it(`keeps a stream open only while it has a ${company}`, async (t) => {
      assert.equal(await run(t, company), 'stream\nmay exit\n');
    });
  }
});
