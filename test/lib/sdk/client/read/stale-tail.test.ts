/** A tail at a node without a master compares nodes at once, and stays unless one is ahead. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import {
  clientOf,
  disableHedging,
  fakeNode,
  RecordedTail,
} from '../../../../../harness/sdk/client/support.ts';
import { serveSecondary } from '../../../../../harness/server/replication/secondary-server.ts';
import { startProxy } from '../../../../../harness/support/http/http-proxy.ts';
import { DEADLINE_MS, waitFor } from '../../../../../harness/support/wait.ts';
import { STALE_COMMENT_MS } from '../../../../../src/lib/protocol/limits.ts';

/** Only the node's comments can cause a comparison. */
const NO_CHECKS = { tailCheckMs: 100 * DEADLINE_MS };
const LOCAL = { readConcern: 'local' } as const;

/** Two nodes. The first has no master, comments every 10 ms, and lacks the second message. */
async function servePartitioned(t: TestContext) {
  disableHedging(t);
  const [stale, ahead] = await Promise.all([serveSecondary(t), serveSecondary(t)]);
  stale.feed(1, 1, ['a']);
  ahead.feed(1, 1, ['a', 'b']);
  t.mock.method(stale.driver, 'staleness', () => ({ reason: 'no contact', isRejected: false }));
  const { setInterval } = globalThis;
  t.mock.method(globalThis, 'setInterval', (run: () => void, ms: number) =>
    setInterval(run, ms === STALE_COMMENT_MS ? 10 : ms),
  );
  return { stale, ahead };
}

describe('a tail at a node without a master', () => {
  it('moves to a node that is ahead, without waiting for tailCheckMs', async (t) => {
    const { stale, ahead } = await servePartitioned(t);
    const tail = await new RecordedTail(t, clientOf([stale, ahead], NO_CHECKS), LOCAL).until(2);
    assert.deepEqual(tail.seqs, [1, 2]);
  });

  it('also moves if its token may not read without a filter', async (t) => {
    const { stale, ahead } = await servePartitioned(t);
    const { fetch } = globalThis;
    t.mock.method(globalThis, 'fetch', async (url: string, init: RequestInit) =>
      init.method === 'HEAD' ? new Response(null, { status: 403 }) : fetch(url, init),
    );
    const tail = await new RecordedTail(t, clientOf([stale, ahead], NO_CHECKS), LOCAL).until(2);
    assert.deepEqual(tail.seqs, [1, 2]);
  });

  it('also moves if it yields batches', async (t) => {
    const { stale, ahead } = await servePartitioned(t);
    const options = { ...LOCAL, signal: AbortSignal.timeout(DEADLINE_MS) };
    const seqs: number[] = [];
    for await (const { entries } of clientOf([stale, ahead], NO_CHECKS).tailBatches(options))
      if (seqs.push(...entries.map(({ seq }) => seq)) === 2) break;
    assert.deepEqual(seqs, [1, 2]);
  });

  it('reconnects if its only URL also leads to a node that is ahead', async (t) => {
    const { stale, ahead } = await servePartitioned(t);
    let count = 0;
    const balancer = await startProxy(t, (path) => (count++ === 0 ? stale : ahead).url + path);
    const tail = await new RecordedTail(t, clientOf([balancer], NO_CHECKS), LOCAL).until(2);
    assert.deepEqual(tail.seqs, [1, 2]);
  });

  for (const urls of [1, 3]) {
    it(`stays, with one request for each comment, if none of ${urls} URLs is ahead`, async (t) => {
      disableHedging(t);
      const position = { 'log-id': 'L', 'log-epoch': '1', 'log-length': '0' };
      let comments = 0;
      const start = () =>
        fakeNode(t, (res, { method }) => {
          res.writeHead(200, { 'content-type': 'text/event-stream', ...position });
          if (method === 'HEAD') return void res.end();
          const timer = setInterval(() => {
            comments += 1;
            res.write(':stale\n\n');
          }, 20);
          res.on('close', () => clearInterval(timer));
        });
      const nodes = await Promise.all(Array.from({ length: urls }, start));
      const tail = new RecordedTail(t, clientOf(nodes, NO_CHECKS));
      const count = (method: string) =>
        nodes.flatMap(({ seen }) => seen).filter((request) => request.method === method).length;
      await waitFor('six comparisons', () => count('HEAD') >= 6);
      assert(count('HEAD') <= comments);
      assert.deepEqual([count('GET'), tail.error], [1, undefined]);
    });
  }
});
