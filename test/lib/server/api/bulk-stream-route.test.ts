/** The master's side of a bulk stream, on which a member forwards appends. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { serveRoutes } from '../../../../harness/server/api/served-routes.ts';
import { textOf } from '../../../../harness/server/support.ts';
import { openRaw } from '../../../../harness/support/http/raw.ts';
import { waitFor } from '../../../../harness/support/wait.ts';
import type { AppendRequest } from '../../../../src/lib/server/core/appends.ts';
import { Log } from '../../../../src/lib/server/core/log/log.ts';
import type { WaitListener } from '../../../../src/lib/server/core/placement.ts';
import { BODY_TIMEOUT_MS, HEADER_BYTES_MAX } from '../../../../src/lib/server/http/limits.ts';

/**
 * A fake master. Appends with w=2 wait in `waiting`, and the message `b` is rejected with
 * `log-full`.
 */
async function masterOf(t: TestContext, confirmation = 'confirmed') {
  const log = new Log();
  const waiting: WaitListener[] = [];
  const cancelled: unknown[] = [];
  const append = ({ messages, w }: AppendRequest, listener: WaitListener) => {
    if (textOf(messages.bytes).includes('"b",'))
      return { kind: 'rejected', problem: 'log-full', limit: 1 };
    if (textOf(messages.bytes) === '"reused",')
      return { kind: 'rejected', problem: 'idempotency-key-reused', seq: 1 };
    const seq = log.length + 1;
    const count = messages.ends.length;
    log.append(messages, { epoch: 1, writer: 'w' });
    if (w === 2) waiting.push(listener);
    const wait = w === 2 ? { w } : 'acked';
    return { kind: 'accepted', seq, count, w, isDuplicate: false, wait };
  };
  const master = {
    log,
    holders: () => ({ acked: ['a'], pending: [] }),
    cancel: (wait: unknown) => cancelled.push(wait),
  };
  const keys = { areNew: () => true };
  const logState = { log, keys, length: 1, committed: 1, logId: 'L', logEpoch: 1 };
  const port = {
    core: {
      ...logState,
      role: 'master',
      members: [],
      hasSeenMaster: true,
      master,
      activeMaster: master,
    },
    now: () => 0,
    stopping: new AbortController().signal,
    whenHandedOver: () => false,
    append,
    await: (seq: number, w: number) => ({ kind: 'accepted', seq, count: 1, w, wait: 'acked' }),
    confirmMaster: (_: number, onEnd: (end: string) => void) => {
      onEnd(confirmation);
      return null;
    },
  };
  const callRoute = await serveRoutes(t, port, () => Promise.resolve(0), 1000);
  const headers = { 'content-type': 'application/x-ndjson' };
  const postLines = (lines: readonly unknown[], signal = new AbortController().signal) => {
    const body = lines.map((line) => `${JSON.stringify(line)}\n`).join('');
    return callRoute('/appends', { method: 'POST', headers, body, signal });
  };
  return { pass: postLines, waiting, cancelled, url: callRoute.url };
}

const bulkLine = (messages: readonly unknown[], w = 1, headers = {}) => ({
  messages,
  keys: messages.map((message) => `key of ${message}`.slice(0, 20)),
  w,
  headers,
});

const linesOf = (body: string) =>
  body
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));

describe('appends on a bulk stream', () => {
  it('get each result as soon as it is known, with indices that continue across lines', async (t) => {
    const { pass: postLines, waiting } = await masterOf(t);
    const response = postLines([
      bulkLine(['a', 'c'], 2, { prefer: 'wait=5' }),
      bulkLine(['d', 'b', 'e']),
    ]);
    await waitFor('the first line to wait', () => waiting.length === 1);
    waiting[0]?.onWaitEnd('acked');
    const { status, body } = await response;
    assert.equal(status, 200);
    const results = linesOf(body).map((line) => [line.at, line.count, line.status, line.body.seq]);
    assert.deepEqual(results.sort(), [
      [0, 2, 201, 1],
      [2, 1, 201, 3],
      [3, 1, 507, undefined],
      [4, 1, 201, 4],
    ]);
    assert.deepEqual(linesOf(body)[0].headers, ['Log-Committed', '1', 'Log-Id', 'L']);
  });

  it('get 413 for an oversized message, without affecting other lines', async (t) => {
    const { pass: postLines } = await masterOf(t);
    const large = 'x'.repeat(2000);
    const headers = { 'x-request-id': 'mine' };
    const { body } = await postLines([bulkLine([large], 1, headers), bulkLine(['a'])]);
    const [first, second] = linesOf(body).sort((a, b) => a.at - b.at);
    assert.deepEqual([first.status, first.body.requestId, second.status], [413, 'mine', 201]);
  });

  it('ignore an x-request-id that would be invalid as a header', async (t) => {
    const { pass: postLines } = await masterOf(t);
    for (const id of ['r'.repeat(129), 'two words', 'ü']) {
      const { body } = await postLines([bulkLine(['b'], 1, { 'x-request-id': id })]);
      assert.match(linesOf(body)[0].body.requestId, /^[0-9a-f]{8}-\w+$/);
    }
  });

  it('are rejected line by line for oversized headers or an invalid Prefer', async (t) => {
    const { pass: postLines } = await masterOf(t);
    const long = 'x'.repeat(HEADER_BYTES_MAX);
    const headers = [{ 'x-request-id': long }, { prefer: long }, { prefer: 'wait=soon' }, {}];
    const { body } = await postLines(headers.map((lineHeaders) => bulkLine(['a'], 1, lineHeaders)));
    assert.deepEqual(
      linesOf(body).map(({ status }) => status),
      [431, 431, 400, 201],
    );
  });

  it('get 422 for a reused key only after a leadership check, and 503 if it fails', async (t) => {
    for (const [confirmation, status] of [
      ['confirmed', 422],
      ['fenced', 503],
    ] as const) {
      const { body } = await (await masterOf(t, confirmation)).pass([
        bulkLine(['reused', 'b', 'a']),
      ]);
      assert.deepEqual(
        linesOf(body)
          .map((line) => [line.at, line.status])
          .sort(),
        [
          [0, status],
          [1, 507],
          [2, 201],
        ],
      );
    }
  });

  it('get keep-alive blank lines while they wait', async (t) => {
    const { waiting, url } = await masterOf(t);
    const headers = { 'content-type': 'application/x-ndjson' };
    const body = `${JSON.stringify(bulkLine(['a'], 2))}\n`;
    const { body: response } = await fetch(`${url}/appends`, { method: 'POST', headers, body });
    const reader = response?.pipeThrough(new TextDecoderStream()).getReader();
    assert.equal((await reader?.read())?.value, '\n');
    waiting[0]?.onWaitEnd('acked');
    assert.match((await reader?.read())?.value ?? '', /^{"at":0,"count":1,"status":201,/);
  });

  it('stop waiting when their line is cancelled', async (t) => {
    const { pass: postLines, waiting, cancelled } = await masterOf(t);
    const { status, body } = await postLines([bulkLine(['a', 'c'], 2), { left: 0 }, { left: 5 }]);
    assert.deepEqual([status, body, waiting.length, cancelled.length], [200, '\n\n', 1, 1]);
  });

  it('stop waiting when the sender disconnects', async (t) => {
    const { pass: postLines, waiting, cancelled } = await masterOf(t);
    const abort = new AbortController();
    const response = postLines([bulkLine(['a'], 2), bulkLine(['c'])], abort.signal);
    await waitFor('an append to wait', () => waiting.length === 1);
    abort.abort();
    await assert.rejects(response);
    await waitFor('the wait to be cancelled', () => cancelled.length === 1);
  });

  it('end the stream when a partial line exceeds the body timeout', async (t) => {
    t.mock.timers.enable({ apis: ['setInterval'] });
    const master = await masterOf(t);
    const head = 'POST /appends HTTP/1.1\r\nHost: x\r\nContent-Type: application/x-ndjson';
    const connection = openRaw(t, master).send(
      `${head}\r\nContent-Length: 99\r\n\r\n{"left":0}\n{`,
    );
    await connection.until('200 OK');
    t.mock.timers.tick(2 * BODY_TIMEOUT_MS);
    await waitFor('the stream to close', () => connection.isClosed);
  });

  it('keep their results when a later line is invalid, which ends the stream', async (t) => {
    const { pass: postLines } = await masterOf(t);
    const { body } = await postLines([
      bulkLine(['a', 'c']),
      { messages: ['no key'] },
      bulkLine(['d']),
    ]);
    assert.deepEqual(
      linesOf(body).map(({ at, count, status }) => [at, count, status]),
      [
        [0, 2, 201],
        [2, 1, 400],
      ],
    );
  });

  it('get 400 or 413 for the whole request if the first line is invalid', async (t) => {
    const { pass: postLines } = await masterOf(t);
    const older = { at: 0, headers: { 'idempotency-key': '"k"' }, body: { message: 'a', w: 1 } };
    const unkeyed = { messages: ['a'] };
    const invalidHeader = { ...bulkLine(['a']), headers: { prefer: 1 } };
    for (const lines of [['a'], [{}], [older], [unkeyed], [invalidHeader]]) {
      assert.equal((await postLines(lines)).status, 400);
    }
    const { status, body } = await postLines([bulkLine(['a'.repeat(17_000_000)])]);
    assert.deepEqual([status, body.limit], [413, 16 * 1024 * 1024]);
  });
});
