/** A test may replace the global `fetch` while a client that it shares with earlier tests has an open stream. */
import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { startWorker } from '../../../../harness/sdk/client/consume/support.ts';
import { clientOf, disableStreamBackoff } from '../../../../harness/sdk/client/support.ts';
import { startMaster } from '../../../../harness/support/nodes/local.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import { BulkStream } from '../../../../src/lib/sdk/client/line-stream/bulk-stream.ts';
import { StreamOpener } from '../../../../src/lib/sdk/client/line-stream/stream-opener.ts';

/** Returns a client, and a function that finds the open stream which has sent a line with some text. */
async function setUp(t: TestContext) {
  disableStreamBackoff(t);
  // The pauses of a busy machine must not keep a stream from opening.
  const { noteRequest } = StreamOpener.prototype;
  t.mock.method(StreamOpener.prototype, 'noteRequest', function (this: StreamOpener) {
    noteRequest.call(this, 0);
  });
  const { mock } = t.mock.method(BulkStream.prototype, 'send');
  const findStream = (text: string) =>
    mock.calls
      .filter((call) => call.arguments[0].includes(text))
      .map((call) => call.this as BulkStream)
      .find(({ isOpen }) => isOpen);
  return { log: clientOf([await startMaster(t, [])], { signal: t.signal }), findStream };
}

it('a stub of fetch gets the next appends of a client with a bulk stream', async (t) => {
  const { log, findStream } = await setUp(t);
  await waitFor('a bulk stream', async () => {
    await log.append('real');
    return findStream('real') !== undefined;
  });
  const { mock } = t.mock.method(
    globalThis,
    'fetch',
    async () => new Response('', { status: 403 }),
  );
  await assert.rejects(log.append('stubbed'), { status: 403 });
  assert.equal(findStream('real'), undefined);
  await assert.rejects(log.append('stubbed'), { status: 403 });
  mock.restore();
  assert.equal((await log.read()).length, log.lastWritten);
});

it('a stub of fetch gets the next pull of a worker with a pull stream', async (t) => {
  const { log, findStream } = await setUp(t);
  const realFetch = fetch;
  const pulls: string[] = [];
  let lastId: string | undefined;
  const worker = startWorker(t, log, {}, ({ id }) => {
    // Each result is the next job.
    if (findStream('{"pull":') === undefined) return { message: 'job', tags: [] };
    lastId = id;
    t.mock.method(globalThis, 'fetch', async (url: string, init: RequestInit) => {
      const request = new Request(url, init);
      if (url.endsWith('/pull')) pulls.push(await request.clone().text());
      return realFetch(request);
    });
    return undefined;
  });
  await log.append('job');
  await waitFor('a pull stream', () => lastId !== undefined);
  await waitFor('the last ack', async () => (await log.consumer('jobs')).inFlight === 0);
  await worker.stop();
  assert(
    pulls.some((body) => body.includes(`"${lastId}"`)),
    'the ack has bypassed the stub',
  );
});
