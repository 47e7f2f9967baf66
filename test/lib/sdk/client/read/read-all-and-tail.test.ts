/**
 * `readAll` and `tail` with interrupted responses, duplicates, gaps, resets, stale nodes and slow
 * consumers.
 */
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import {
  clientOf,
  collected,
  disableHedging,
  disableMasterSearch,
  type FakeNode,
  fakeNode,
  json,
  problem,
  QUICK,
  RecordedTail,
  rejectWith,
  SHORT_TIMEOUT,
  seqsOf,
  validateResponses,
} from '../../../../../harness/sdk/client/support.ts';
import { startCluster } from '../../../../../harness/support/nodes/local.ts';
import { range } from '../../../../../harness/support/range.ts';
import { holdTimers } from '../../../../../harness/support/time.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import { LogResetError, NoAnswerError } from '../../../../../src/client.ts';

validateResponses();

/** A client timeout that only the test fires. No other timer has this delay. */
const HELD_MS = 54_321;

const line = (seq: number) => `{"seq":${seq},"message":"m${seq}"}\n`;
const event = (seq: number) => `id: ${seq}\ndata: ${line(seq)}\n`;

function begin(res: ServerResponse, type: string, length = 0): ServerResponse {
  const position = { 'log-length': length, 'log-committed': length, 'log-epoch': 1 };
  res.writeHead(200, { 'content-type': type, ...position });
  res.flushHeaders();
  return res;
}
const lines = (res: ServerResponse, length: number) => begin(res, 'application/x-ndjson', length);
const events = (res: ServerResponse) => begin(res, 'text/event-stream');

describe('readAll()', () => {
  it('resumes an interrupted response at a node that has reached the original end', async (t) => {
    disableMasterSearch(t);
    disableHedging(t);
    const first = await fakeNode(t, (res) => {
      lines(res, 4).write(line(1) + line(2) + line(3).slice(0, 9), () => res.destroy());
    });
    const behind = await fakeNode(t, rejectWith(503, 'not-caught-up'));
    const last = await fakeNode(t, (res) => lines(res, 9).end(line(3) + line(4)));
    const client = clientOf([first, behind, last]);
    const entries = await collected(client.readAll({ waitMs: 0 }));
    assert.deepEqual(
      entries.map(({ message }) => message),
      ['m1', 'm2', 'm3', 'm4'],
    );
    assert.equal(first.seen[0]?.url, '/messages?readConcern=linearizable');
    assert.equal(last.seen[0]?.url, '/messages?from=3&limit=2&minSeq=4&readConcern=majority');
  });

  it('keeps the limit when a read with since is resumed', async (t) => {
    disableHedging(t);
    const first = await fakeNode(t, (res) => lines(res, 9).write(line(4), () => res.destroy()));
    const next = await fakeNode(t, (res, { url }) => {
      const limit = Number(/limit=(\d+)/.exec(url)?.[1]);
      lines(res, 9).end([5, 6, 7, 8, 9].slice(0, limit).map(line).join(''));
    });
    const entries = clientOf([first, next]).readAll({ since: new Date(0), limit: 3 });
    assert.deepEqual(seqsOf(await collected(entries)), [4, 5, 6]);
  });

  it('resumes only in the same log, and throws if only a different log is left', async (t) => {
    disableHedging(t);
    const nodeOf = (log: string, end: (res: ServerResponse) => void) =>
      fakeNode(t, (res) => end(lines(res.setHeader('log-id', log), 2)));
    const broken = (res: ServerResponse) => res.write(line(1), () => res.destroy());
    const first = await nodeOf('A', broken);
    const other = await nodeOf('B', (res) => res.end(line(2)));
    const last = await nodeOf('A', (res) => res.end(line(2)));
    assert.deepEqual(seqsOf(await collected(clientOf([first, other, last]).readAll())), [1, 2]);
    const entries = clientOf([first, other]).readAll();
    assert.equal((await entries.next()).value?.seq, 1);
    await assert.rejects(entries.next(), NoAnswerError);
  });

  it('throws a NoAnswerError when no node returns a valid entry', async (t) => {
    const bodies = ['', line(2), 'HTML\n', '{"seq":"1"}\n', '{"seq":1}\n', '\xff\n'];
    for (const body of bodies) {
      const node = await fakeNode(t, (res) => lines(res, 2).end(Buffer.from(body, 'latin1')));
      const client = clientOf([node, node]);
      await assert.rejects(collected(client.readAll()), NoAnswerError);
      assert(node.seen.length < 9);
    }
    const { client } = await fakeNode(t, (res) => res.end('<html></html>'));
    await assert.rejects(collected(client.readAll({ waitMs: 0 })), NoAnswerError);
  });

  it('fails over from a node that stalls mid-response', async (t) => {
    disableHedging(t);
    const stalling = await fakeNode(t, (res) => lines(res, 2).write(line(1)));
    const good = await fakeNode(t, (res) => lines(res, 2).end(line(2)));
    const timeOut = holdTimers(t, HELD_MS);
    const entries = clientOf([stalling, good], { timeoutMs: HELD_MS }).readAll();
    assert.equal((await entries.next()).value?.seq, 1);
    const rest = collected(entries);
    await waitFor('the timeout', () => timeOut() > 0);
    assert.deepEqual(seqsOf(await rest), [2]);
  });

  it('does not time out on a slow consumer, and allows an early break', async (t) => {
    const { master } = await startCluster(t, { count: 1 });
    const timeOut = holdTimers(t, HELD_MS);
    const client = clientOf([master], { timeoutMs: HELD_MS });
    for (const _ of range(1, 4)) await client.append(Array(2000).fill('x'.repeat(500)), { w: 1 });
    const seqs: number[] = [];
    for await (const { seq } of client.readAll()) {
      seqs.push(seq);
      assert.equal(timeOut(), 0, 'no timeout runs while the consumer has the entry');
    }
    assert.deepEqual(seqs, range(1, 8000));
    for await (const { seq } of client.readAll()) if (seq === 10) break;
    for await (const { seq } of client.tail()) if (seq === 10) break;
  });
});

describe('tail()', () => {
  it('drops duplicates, and fails over after a gap or a closed stream', async (t) => {
    disableHedging(t);
    const first = await fakeNode(t, (res) => {
      events(res).write(`: hello\n\n${event(1)}${event(1)}`);
      res.end(event(3));
    });
    const other = await fakeNode(t, (res, _, index) => {
      if (index === 0) events(res).end(event(1) + event(2));
      else events(res).write(event(2) + event(3) + event(4));
    });
    const client = clientOf([first, other]);
    const tail = new RecordedTail(t, client);
    await tail.until(4);
    assert.deepEqual(tail.seqs, [1, 2, 3, 4]);
    const resumed = [...first.seen, ...other.seen].sort((one, next) => one.at - next.at);
    assert.deepEqual(
      resumed.map(({ headers }) => headers['last-event-id']),
      ['0', '1', '2', '3'],
    );
  });

  it('retries without limit until it is aborted', async (t) => {
    const { client, seen } = await fakeNode(t, (res, _, index) => {
      if (index % 3 === 0) json(res, 503, problem(503, 'shutting-down'));
      else if (index % 3 === 1) res.destroy();
      else res.end('<html></html>\n');
    });
    const stop = new AbortController();
    const next = client.tail({ signal: stop.signal }).next();
    await waitFor('several attempts', () => seen.length > 8);
    stop.abort(new Error('enough'));
    await assert.rejects(next, /enough/);
  });

  it('rejects at once when it is aborted while idle', async (t) => {
    const { client, seen } = await fakeNode(t, (res) => events(res));
    const stop = new AbortController();
    const next = client.tail({ signal: stop.signal }).next();
    await waitFor('the tail to connect', () => seen.length === 1);
    stop.abort(new Error('enough'));
    await assert.rejects(next, /enough/);
  });
});

const resetEvent = (from: number, logId = 'M', reason = 'cut') =>
  `id: ${from - 1}-${logId}\nevent: reset\ndata: ${JSON.stringify({ from, logId, reason })}\n\n`;
/** An event whose id includes the log id. */
const fullEvent = (seq: number, logId = 'L') => event(seq).replace('\n', `-${logId}\n`);

describe('a tail reset', () => {
  it('throws a LogResetError whose id resumes the tail', async (t) => {
    const { client } = await fakeNode(t, (res, { headers }) => {
      const after = headers['last-event-id'] as string | undefined;
      if (after?.endsWith('-M')) events(res).write(fullEvent(3, 'M') + fullEvent(4, 'M'));
      else events(res).write([1, 2, 3, 4].map((seq) => fullEvent(seq)).join('') + resetEvent(3));
    });
    const seqs: number[] = [];
    const error = await (async () => {
      for await (const { seq, id } of client.tail()) {
        seqs.push(seq);
        assert.equal(id, `${seq}-L`);
      }
    })().catch((error) => error);
    assert(error instanceof LogResetError);
    const { from, logId, reason, id } = error;
    assert.deepEqual([from, logId, reason, id], [3, 'M', 'cut', '2-M']);
    assert.match(error.message, /from seq 3 on were truncated \(M\)/);
    assert.deepEqual(seqs, [1, 2, 3, 4]);
    for await (const { seq } of client.tail({ after: id })) {
      seqs.push(seq);
      if (seq === 4) break;
    }
    assert.deepEqual(seqs, [1, 2, 3, 4, 3, 4]);
  });

  it('calls onReset, and resumes at its seq with the ids of the new log', async (t) => {
    disableHedging(t);
    const first = await fakeNode(t, (res) => {
      events(res).end(fullEvent(1) + fullEvent(2));
    });
    const other = await fakeNode(t, (res, _, index) => {
      if (index > 0) events(res).write(fullEvent(2, 'M') + fullEvent(3, 'M'));
      else events(res).end(resetEvent(1, 'M', 'other-log') + fullEvent(1, 'M'));
    });
    const client = clientOf([first, other, other]);
    const seen: unknown[] = [];
    for await (const { id } of client.tail({ onReset: (reset) => seen.push(reset) })) {
      seen.push(id);
      if (id === '3-M') break;
    }
    const reset = { from: 1, logId: 'M', reason: 'other-log' };
    assert.deepEqual(seen, ['1-L', '2-L', reset, '1-M', '2-M', '3-M']);
    const requested = [...first.seen, ...other.seen].map(({ headers }) => headers['last-event-id']);
    assert.deepEqual(requested, [undefined, '2-L', '1-M']);
  });

  it('is retried if it is invalid, and an error from onReset ends the tail', async (t) => {
    const invalid = [
      resetEvent(9),
      resetEvent(0),
      resetEvent(1, 'M', 'whim'),
      'event: reset\ndata: null\n\n',
      'event: reset\ndata: {"from":1,"reason":"cut"}\n\n',
    ];
    const { client, seen } = await fakeNode(t, (res, _, index) => {
      const next = invalid[index - 1];
      if (index === 0) events(res).end(fullEvent(1) + fullEvent(2));
      else if (next !== undefined) events(res).end(next);
      else events(res).write(resetEvent(2));
    });
    const onReset = ({ from }: { from: number }) => {
      throw new Error(`reset from ${from}`);
    };
    await assert.rejects(collected(client.tail({ onReset })), /reset from 2/);
    assert.equal(seen.length, invalid.length + 2);
  });

  it('cannot resume from an invalid after: TypeError without a request', async (t) => {
    const { client, seen } = await fakeNode(t, (res) => res.end());
    for (const after of ['', 'x', '-1', '3-a\nb', '3 ']) {
      await assert.rejects(collected(client.tail({ after })), TypeError);
    }
    assert.equal(seen.length, 0);
  });
});

/** The position headers of a fake node. */
interface FakePosition {
  readonly length: number;
  readonly epoch?: number;
  readonly logId?: string;
}

/**
 * A node whose position advances through `positions` with each HEAD request. Its tails get only the
 * entries of the first position.
 */
async function nodeAt(t: TestContext, ...positions: [FakePosition, ...FakePosition[]]) {
  let headCount = 0;
  return fakeNode(t, (res, { method, url, headers }) => {
    if (url === '/health') return json(res, 200, { status: 'ok', length: 0, committed: 0 });
    const now = positions[Math.min(headCount, positions.length - 1)] as FakePosition;
    if (method === 'HEAD') headCount += 1;
    const { length, epoch = 1, logId = 'L' } = now;
    const log = length === 0 ? {} : { 'log-id': logId };
    const position = { 'log-length': length, 'log-committed': length, 'log-epoch': epoch, ...log };
    res.writeHead(200, { 'content-type': 'text/event-stream', ...position });
    if (method === 'HEAD') res.end();
    else {
      const after = Number(headers['last-event-id']);
      const more = range(after + 1, positions[0].length).map(event);
      res.write(`:\n\n${more.join('')}`);
    }
  });
}

/** The methods of the node's requests for messages. */
const methodsOf = ({ seen }: FakeNode) =>
  seen
    .filter(({ url }) => url !== '/health')
    .map(({ method }) => method)
    .join(' ');

describe('an idle tail', () => {
  const tailCheckMs = 40;
  const start = (t: TestContext, nodes: readonly FakeNode[], times = QUICK) =>
    new RecordedTail(t, clientOf(nodes, { tailCheckMs, ...times }));

  it('moves to a node that is ahead, without gaps or duplicates', async (t) => {
    const stuck = await nodeAt(t, { length: 2 });
    const dead = await fakeNode(t, (res) => res.destroy());
    const other = await nodeAt(t, { length: 5 });
    const tail = start(t, [stuck, dead, other]);
    await tail.until(5);
    assert.deepEqual(tail.seqs, range(1, 5));
    const [tailing] = other.seen.filter(({ method }) => method === 'GET');
    assert.equal(tailing?.headers['last-event-id'], '2');
    assert(
      methodsOf(stuck).startsWith('GET HEAD HEAD'),
      'the first node had an interval to catch up',
    );
  });

  it('leaves a node that hangs', async (t) => {
    const hung = await fakeNode(t, (res, { method }) => {
      const position = { 'log-length': 2, 'log-committed': 2, 'log-epoch': 1, 'log-id': 'L' };
      if (method === 'HEAD') return;
      res.writeHead(200, { 'content-type': 'text/event-stream', ...position });
      res.write(event(1) + event(2));
    });
    const other = await nodeAt(t, { length: 3 });
    const tail = await start(t, [hung, other], SHORT_TIMEOUT).until(3);
    assert.deepEqual(tail.seqs, [1, 2, 3]);
    const tailing = other.seen.find(({ method }) => method === 'GET');
    assert.equal(tailing?.headers['last-event-id'], '2');
  });

  it('leaves a node that has lost its log', async (t) => {
    const empty = await nodeAt(t, { length: 0, epoch: 0 });
    const tail = start(t, [empty, await nodeAt(t, { length: 2, epoch: 3 })]);
    await tail.until(2);
  });

  it('polls one node per interval, and stays while none is ahead', async (t) => {
    const quiet = await nodeAt(t, { length: 2 });
    const others = [await nodeAt(t, { length: 2 }), await nodeAt(t, { length: 1 })];
    const tail = start(t, [quiet, ...others]);
    const requested = () => others.flatMap(({ seen }) => seen).sort((a, b) => a.at - b.at);
    await waitFor('several intervals', () => requested().length > 5);
    for (const [index, { method, at }] of requested().entries()) {
      assert.equal(method, 'HEAD');
      const before = requested()[index - 1]?.at ?? 0;
      assert(at - before > tailCheckMs - 2, `${at - before} ms after the previous poll`);
    }
    assert.deepEqual([methodsOf(quiet), tail.seqs], ['GET', [1, 2]]);
  });

  const growing = (logId: string, epoch: number) =>
    range(1, 99).map((length) => ({ length, logId, epoch })) as [FakePosition];
  const movesCases: Record<
    string,
    [own: [FakePosition, ...FakePosition[]], theirs: [FakePosition, ...FakePosition[]]]
  > = {
    'a shorter log from a newer epoch': [[{ length: 5 }], [{ length: 3, epoch: 2 }]],
    'a different log that grows while the current one does not': [
      [{ length: 5, epoch: 7 }],
      growing('M', 1),
    ],
    'a shorter log after the current node has lost its own': [
      [{ length: 5 }, { length: 0 }],
      [{ length: 1, logId: 'M' }],
    ],
  };
  for (const [name, [current, other]] of Object.entries(movesCases)) {
    it(`moves, with its last event id, to a node that has ${name}`, async (t) => {
      const nodes = [await nodeAt(t, ...current), await nodeAt(t, ...other)] as const;
      await start(t, nodes).until(5);
      const tailing = () => nodes[1].seen.find(({ method }) => method === 'GET');
      await waitFor('the tail to move', () => tailing() !== undefined);
      assert.equal(tailing()?.headers['last-event-id'], '5');
    });
  }

  const staysCases: Record<
    string,
    [own: [FakePosition, ...FakePosition[]], theirs: [FakePosition, ...FakePosition[]]]
  > = {
    'a longer log from an older epoch': [[{ length: 2, epoch: 2 }], [{ length: 9, epoch: 1 }]],
    'a different log that does not grow': [[{ length: 2 }], [{ length: 9, epoch: 3, logId: 'M' }]],
    'the same length, which the tail has not received yet': [
      [{ length: 2 }, { length: 9 }],
      [{ length: 9 }],
    ],
    'a length that the current node reaches an interval later': [
      range(1, 10).map((length) => ({ length: 2 * length })) as [FakePosition],
      range(2, 10).map((length) => ({ length: 2 * length })) as [FakePosition],
    ],
  };
  for (const [name, [current, other]] of Object.entries(staysCases)) {
    it(`stays when another node has ${name}`, async (t) => {
      const nodes = [await nodeAt(t, ...current), await nodeAt(t, ...other)] as const;
      start(t, nodes);
      await waitFor('several polls', () => nodes[1].seen.length > 6);
      assert(!methodsOf(nodes[1]).includes('GET'), methodsOf(nodes[1]));
      assert.match(methodsOf(nodes[0]), /^GET( HEAD)*$/);
    });
  }
});
