/**
 * When a bulk stream is used and when it is abandoned. Appends over it are covered by the client
 * and forwarding tests.
 */
import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { createInterface } from 'node:readline';
import { describe, it, type TestContext } from 'node:test';
import { serve } from '../../../../../harness/server/replication/serve.ts';
import { DEADLINE_MS, waitFor } from '../../../../../harness/support/wait.ts';
import { oneShotBody } from '../../../../../src/lib/protocol/outbound/one-shot-body.ts';
import {
  BulkStream,
  PAUSE_MS_MAX,
  type Post,
} from '../../../../../src/lib/sdk/client/line-stream/bulk-stream.ts';

/** The client's `performance.now()`, which only pongs advance. */
let nowMs = 0;

/** A node whose pongs take `streamMs` on the first request, which is the stream, and `plainMs` on others. */
function ponging(streamMs: number, plainMs: number | 'never'): RequestListener {
  let requests = 0;
  return (req, res) => {
    requests += 1;
    const lines = createInterface({ input: req }).on('error', () => {});
    if (requests > 1) {
      if (plainMs === 'never') return;
      nowMs += plainMs;
      res.end('\n');
      return;
    }
    lines.on('line', (line) => {
      if (!line.includes('left')) return;
      nowMs += streamMs;
      res.write('\n');
    });
    lines.on('close', () => res.end());
  };
}

async function streamTo(t: TestContext, node: RequestListener, times = {}) {
  const clock = t.mock.method(performance, 'now', () => nowMs);
  const url = await serve(t, node);
  const post: Post = ({ path, headers }, body, signal) =>
    fetch(url + path, { method: 'POST', headers, signal, ...oneShotBody(body) });
  const all = { idleMs: DEADLINE_MS, silenceMs: DEADLINE_MS, proofMs: DEADLINE_MS, ...times };
  const closes: boolean[] = [];
  const stream = new BulkStream(post, all, all.proofMs, (hasFailed) => closes.push(hasFailed));
  await waitFor('the end of the proof', () => stream.isOpen || closes.length > 0);
  clock.mock.restore();
  return { stream, closes };
}

describe('a bulk stream', () => {
  const unusable: Record<string, [RequestListener, times?: object]> = {
    'it is rejected': [(_, res) => res.writeHead(404).end('\n')],
    'the response is not from a node': [(_, res) => res.end('{"seq":1}\n')],
    'a proxy buffers the request': [() => {}, { proofMs: 200 }],
    'a proxy delays its lines': [ponging(500, 0)],
    'it occupies the only connection': [ponging(0, 'never'), { proofMs: 200 }],
  };
  for (const [why, [node, times]] of Object.entries(unusable)) {
    it(`is not used if ${why}`, async (t) => {
      const { stream, closes } = await streamTo(t, node, times);
      assert.deepEqual([stream.isOpen, closes], [false, [true]]);
    });
  }

  it('fails its outstanding lines after silenceMs without data', async (t) => {
    const { stream, closes } = await streamTo(t, ponging(0, 500), { silenceMs: 1000 });
    const error = await new Promise((onError) => {
      stream.send('{}\n', { count: 1, onResult: () => assert.fail('no result is sent'), onError });
    });
    assert.match(`${error}`, /timed out after/);
    assert.deepEqual([stream.isOpen, closes], [false, [true]]);
  });

  it('ends when it is idle', async (t) => {
    const { closes } = await streamTo(t, ponging(0, 500), { idleMs: 50 });
    await waitFor('the stream to close', () => closes.length > 0);
    assert.deepEqual(closes, [false]);
  });
});

describe('a bulk stream that may pause', () => {
  /** Short enough for several checks within `PAUSE_MS_MAX`, and long enough for the test to act before them. */
  const IDLE_MS = 100;

  /** Resolves with the number of checks that found the stream idle, when it has closed. */
  async function countIdleChecks(
    t: TestContext,
    onCheck: (checks: number, stream: BulkStream) => boolean,
  ) {
    let checks = 0;
    let paused: BulkStream | undefined;
    const mayPause = () => {
      checks += 1;
      return paused === undefined || onCheck(checks, paused);
    };
    // The age of the stream must not depend on the speed of the machine.
    const { stream, closes } = await streamTo(t, ponging(0, 500), { idleMs: IDLE_MS, mayPause });
    t.mock.method(performance, 'now', () => nowMs);
    paused = stream;
    await waitFor('the stream to close', () => closes.length > 0);
    assert.deepEqual(closes, [false]);
    return checks;
  }

  it('ends after the longest pause', async (t) => {
    assert.equal(await countIdleChecks(t, () => true), PAUSE_MS_MAX / IDLE_MS - 1);
  });

  it('ends at the first check after nothing else keeps the process alive', async (t) => {
    assert.equal(await countIdleChecks(t, (checks) => checks < 3), 3);
  });

  it('ends at a pause once it is 4 s old', async (t) => {
    const age = (checks: number) => {
      if (checks === 3) nowMs += 4001;
      return true;
    };
    assert.equal(await countIdleChecks(t, age), 3);
  });

  it('ends at a pause once it has sent 512 KiB', async (t) => {
    const listener = { count: 1, onResult() {}, onError() {} };
    const fill = (checks: number, stream: BulkStream) => {
      if (checks === 3) stream.send(`${' '.repeat(512 * 1024)}\n`, listener)();
      return true;
    };
    assert.equal(await countIdleChecks(t, fill), 3);
  });
});
