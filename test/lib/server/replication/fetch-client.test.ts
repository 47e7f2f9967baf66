import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { serve } from '../../../../harness/server/replication/serve.ts';
import { freePort } from '../../../../harness/support/nodes/port.ts';
import { NEVER_MS } from '../../../../harness/support/time.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import type { Frame } from '../../../../src/lib/server/core/rpc.ts';
import { fetchLog } from '../../../../src/lib/server/replication/fetch-client.ts';

/** The idle timeout that `mockIdleTimer` takes over. No other timer has this delay. */
const IDLE_MS = 54_321;
const TIMED_OUT = /^timed out waiting for data$/;
const line = (from: number, ...messages: string[]) =>
  `${JSON.stringify({ logId: 'L', epoch: 1, from, messages })}\n`;

type Fetch = (res: ServerResponse) => void;

/** Fetches the log; returns the outcome and the first seqs of the frames. */
async function fetchAll(url: string, from = 1, idleMs = NEVER_MS) {
  const froms: number[] = [];
  const onFrame = (frame: Frame) => froms.push(frame.from) > 0;
  return [await fetchLog(url, { token: null }, from, idleMs, onFrame), froms] as const;
}

/** Puts the idle timer on a virtual clock. */
function mockIdleTimer(t: TestContext) {
  const { setTimeout: realSetTimeout } = globalThis;
  let idleMs = 0;
  let expire = () => {};
  t.mock.method(globalThis, 'setTimeout', (work: () => void, ms: number, ...args: []) => {
    if (ms !== IDLE_MS) return realSetTimeout(work, ms, ...args);
    expire = work;
    return {
      refresh: () => {
        idleMs = 0;
      },
    };
  });
  return {
    /** Advances the clock. As with a real timer, it can fire only in a later turn of the event loop. */
    advance(ms: number): void {
      idleMs += ms;
      setImmediate(() => idleMs >= IDLE_MS && expire());
    },
  };
}

/**
 * Fetches from a node that sends each frame in a separate packet, after the previous one was handled.
 * It sends `count` frames, and then ends the response unless it `stalls`.
 */
async function fetchOneByOne(t: TestContext, count: number, onFrame: () => void, stalls = false) {
  let response: ServerResponse;
  const url = await serve(t, (_, res) => {
    response = res;
    res.write(line(1, 'a'));
  });
  const froms: number[] = [];
  const outcome = await fetchLog(url, { token: null }, 1, IDLE_MS, ({ from }) => {
    onFrame();
    setImmediate(() => {
      if (from < count) response.write(line(from + 1, 'a'));
      else if (!stalls) response.end();
    });
    return froms.push(from) > 0;
  });
  return [outcome, froms];
}

describe('fetchLog', () => {
  it('delivers every frame from the requested seq on', async (t) => {
    const url = await serve(t, (req, res) => {
      const from = Number(req.url?.replace('/replicate?from=', ''));
      res.end(line(from, 'a') + line(from + 1, 'b') + line(from + 2, 'c').trim());
    });
    assert.deepEqual(
      await fetchAll(url, 5),
      [null, [5, 6, 7]],
      'including a last line without a newline',
    );
  });

  it('does not count the time spent in onFrame as idle time', async (t) => {
    const clock = mockIdleTimer(t);
    assert.deepEqual(await fetchOneByOne(t, 2, () => clock.advance(2 * IDLE_MS)), [null, [1, 2]]);
  });

  it('stops and closes the connection when onFrame returns false', async (t) => {
    let isClosed = false;
    const url = await serve(t, (_, res) => {
      res.write(line(1, 'a') + line(2, 'b'));
      res.on('close', () => {
        isClosed = true;
      });
    });
    const froms: number[] = [];
    const outcome = await fetchLog(
      url,
      { token: null },
      1,
      NEVER_MS,
      ({ from }) => froms.push(from) < 1,
    );
    assert.deepEqual([outcome, froms], [null, [1]]);
    await waitFor('the connection to be closed', () => isClosed);
  });

  const problem = '{"type":"/problems/x","detail":"why"}';
  const location = 'http://127.0.0.1:1/';
  const dropConnection = (res: ServerResponse) =>
    res.write(line(1, 'a'), () => setImmediate(() => res.destroy()));
  const broken: [what: string, reason: RegExp, count: number, fetch: Fetch][] = [
    ['404', /^HTTP 404$/, 0, (res) => res.writeHead(404).end()],
    ['a problem', /^HTTP 409 x: why$/, 0, (res) => res.writeHead(409).end(problem)],
    ['204', /^HTTP 204$/, 0, (res) => res.writeHead(204).end()],
    ['HTML', /not valid JSON/, 0, (res) => res.end('<html>\n')],
    ['an invalid frame', /'logId' must be/, 1, (res) => res.end(`${line(1, 'a')}{}\n`)],
    ['a torn last line', /not valid JSON/, 1, (res) => res.end(`${line(1, 'a')}{"logId":`)],
    ['a dropped connection', /./, 1, dropConnection],
    ['a redirect', /./, 0, (res) => res.writeHead(307, { location }).end()],
    ['silence', TIMED_OUT, 0, () => {}],
    ['a stall after the headers', TIMED_OUT, 0, (res) => res.writeHead(200).flushHeaders()],
    ['an error response that stalls', TIMED_OUT, 0, (res) => res.writeHead(500).write('{')],
  ];
  for (const [what, reason, count, fetch] of broken) {
    it(`reports ${what} as a failure`, async (t) => {
      const idleMs = reason === TIMED_OUT ? 300 : NEVER_MS;
      const [outcome, froms] = await fetchAll(await serve(t, (_, res) => fetch(res)), 1, idleMs);
      assert.match(outcome as string, reason);
      assert.equal(froms.length, count);
    });
  }

  it('reports a refused connection as a failure', async () => {
    const [outcome] = await fetchAll(`http://127.0.0.1:${await freePort()}`);
    assert.match(outcome as string, /ECONNREFUSED|[Cc]onnect/);
  });

  it('does not time out on a slow log while data keeps arriving', async (t) => {
    const clock = mockIdleTimer(t);
    const pause = () => setImmediate(() => clock.advance(IDLE_MS - 1));
    assert.deepEqual(await fetchOneByOne(t, 4, pause), [null, [1, 2, 3, 4]]);
  });

  it('reports a stall after a frame as a failure', async (t) => {
    const clock = mockIdleTimer(t);
    const pause = () => setImmediate(() => clock.advance(IDLE_MS));
    assert.deepEqual(await fetchOneByOne(t, 1, pause, true), ['timed out waiting for data', [1]]);
  });
});
