/** `tailBatches`: where a batch ends, and which position it has. */
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { startNodes } from '../../../../../harness/sdk/client/layouts.ts';
import {
  clientOf,
  collected,
  fakeNode,
  json,
  rejectWith,
  seqsOf,
} from '../../../../../harness/sdk/client/support.ts';
import { range } from '../../../../../harness/support/range.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import type { TailBatch } from '../../../../../src/client.ts';
import { EventLog, event } from '../../../../../src/events.ts';
import { CancelScope } from '../../../../../src/lib/sdk/client/cancel-scope.ts';
import { collectBatches } from '../../../../../src/lib/sdk/client/read/tail-batches.ts';

const formatTime = (ms: number) => new Date(ms).toISOString();
const formatAt = (ms: number, ...seqs: number[]) =>
  seqs
    .map(
      (seq) =>
        `id: ${seq}\ndata: ${JSON.stringify({ seq, time: formatTime(ms), message: 'm' })}\n\n`,
    )
    .join('');
/** Each entry is an append of its own. */
const formatEntries = (...seqs: number[]) => seqs.map((seq) => formatAt(seq, seq)).join('');
const formatReset = (from: number, reason: string) =>
  `id: ${from - 1}\nevent: reset\ndata: ${JSON.stringify({ from, reason, logId: 'log' })}\n\n`;
const summarize = ({ entries, position }: TailBatch) => `${seqsOf(entries)} @${position}`;
const readNext = async (batches: AsyncGenerator<TailBatch, void>) =>
  summarize((await batches.next()).value as TailBatch);

/**
 * A node that begins its nth event stream with the nth text, and keeps it open. It responds to each read
 * with the next handler of `pages`, or else with an empty page.
 */
async function serve(t: TestContext, ...texts: string[]) {
  const streams: ServerResponse[] = [];
  const pages: ((res: ServerResponse) => void)[] = [];
  const respond = (res: ServerResponse) => {
    if (res.req.headers.accept === 'application/json')
      return (pages.shift() ?? (() => json(res, 200, [])))(res);
    res.writeHead(200, { 'content-type': 'text/event-stream', 'log-length': 0, 'log-epoch': 1 });
    res.write(texts[streams.push(res) - 1] ?? ':\n\n');
  };
  const send = (text: string) => new Promise((done) => streams.at(-1)?.write(text, done));
  return { ...(await fakeNode(t, respond, { signal: t.signal })), streams, pages, send };
}

/** Returns a function that moves `performance.now` forward. */
function mockClock(t: TestContext): (ms: number) => void {
  let now = performance.now();
  t.mock.method(performance, 'now', () => now);
  return (ms) => {
    now += ms;
  };
}

describe('tailBatches()', () => {
  it('yields each entry once if the caller restarts after every batch', async (t) => {
    const client = clientOf((await startNodes(t)).nodes);
    for (const first of range(0, 24))
      await client.append(range(1, 100).map((n) => `${first}.${n}`));
    const seqs: number[] = [];
    let after: string | undefined;
    while (seqs.length < 2500) {
      for await (const { entries, position } of client.tailBatches({ after })) {
        assert(entries.length > 0 && entries.length % 100 === 0);
        seqs.push(...seqsOf(entries));
        after = position;
        break;
      }
    }
    assert.deepEqual(seqs, range(1, 2500));
  });

  it('ends a batch at max, does not wait for more, and collects what arrives meanwhile', async (t) => {
    const { client, send, streams } = await serve(t, formatEntries(1, 2, 3, 4, 5));
    const batches = client.tailBatches({ max: 4 });
    assert.equal(await readNext(batches), '1,2,3,4 @4');
    assert.equal(await readNext(batches), '5 @5');
    for (const seq of [6, 7, 8]) await send(formatEntries(seq));
    assert.equal(await readNext(batches), '6,7,8 @8');
    await batches.return();
    await waitFor('the connection to close', () => streams[0]?.destroyed);
  });

  it('exceeds max to end after an append', async (t) => {
    const { client } = await serve(t, formatAt(1, 1) + formatAt(2, 2, 3, 4) + formatAt(3, 5));
    const batches = client.tailBatches({ max: 2 });
    assert.deepEqual([await readNext(batches), await readNext(batches)], ['1,2,3,4 @4', '5 @5']);
  });

  for (const [name, respond] of [
    ['has more of it', (res: ServerResponse) => json(res, 200, ['m'])],
    ['is trimmed', rejectWith(410, 'trimmed', { start: 9 })],
  ] as const)
    it(`waits if the stream pauses inside an append, and the log ${name}`, async (t) => {
      const { client, pages, send } = await serve(t, formatAt(5, 1));
      pages.push(respond);
      const next = readNext(client.tailBatches());
      await waitFor('the read', () => pages.length === 0);
      await send(formatAt(5, 2));
      assert.equal(await next, '1,2 @2');
    });

  it('completes an append on the next connection', async (t) => {
    const { client, pages } = await serve(t, formatAt(1, 1) + formatAt(2, 2), formatAt(2, 3));
    pages.push(rejectWith(503, 'shutting-down'));
    const batches = client.tailBatches();
    assert.equal(await readNext(batches), '1 @1');
    assert.equal(await readNext(batches), '2,3 @3');
  });

  for (const reason of ['trimmed', 'other-log'])
    it(`omits an append that a reset has interrupted: ${reason}`, async (t) => {
      const from = reason === 'trimmed' ? 9 : 1;
      const { client } = await serve(t, formatEntries(1, 2) + formatReset(from, reason));
      const batches = client.tailBatches();
      assert.equal(await readNext(batches), '1 @1');
      await assert.rejects(batches.next(), { name: 'LogResetError', reason });
    });

  it('yields the last append before a truncation', async (t) => {
    const { client } = await serve(t, formatEntries(1, 2) + formatReset(3, 'cut'));
    assert.equal(await readNext(client.tailBatches()), '1,2 @2');
  });

  for (const tags of [undefined, ['a']])
    it(`yields an append of many chunks whole, with the filter ${tags}`, async (t) => {
      const client = clientOf((await startNodes(t)).nodes);
      await client.append(Array(40).fill('x'.repeat(100_000)), { tags: ['a'] });
      for await (const { entries } of client.tailBatches({ tags, max: 1 })) {
        assert.equal(entries.length, 40);
        break;
      }
    });

  it('yields no part of an append that has an invalid event', async (t) => {
    const client = clientOf((await startNodes(t)).nodes);
    await client.append(['{"type":"charged"}', 'no event'], { tags: ['charged'] });
    const batches = new EventLog(client, { charged: event() }).tailBatches();
    await assert.rejects(batches.next(), { name: 'InvalidEventError', seq: 2 });
  });

  it('resumes after the last complete entry of an interrupted stream', async (t) => {
    const { client, streams, seen } = await serve(
      t,
      `${formatEntries(1)}id: 2\n`,
      formatEntries(2),
    );
    const batches = client.tailBatches({ tags: ['a'] });
    assert.equal(await readNext(batches), '1 @1');
    streams[0]?.destroy();
    assert.equal(await readNext(batches), '2 @2');
    assert.equal(
      seen.findLast(({ headers }) => headers.accept === 'text/event-stream')?.headers[
        'last-event-id'
      ],
      '1',
    );
  });

  it('calls onReset after the caller has the entries before the reset', async (t) => {
    const { client } = await serve(
      t,
      formatEntries(1, 2, 3) + formatReset(2, 'cut') + formatEntries(2),
    );
    const steps: string[] = [];
    const batches = client.tailBatches({ onReset: ({ reason }) => steps.push(reason) });
    steps.push(await readNext(batches));
    steps.push(await readNext(batches));
    assert.deepEqual(steps, ['1,2 @2', 'cut', '2 @2']);
  });

  it('yields the searched position, but none beyond a reset that it throws', async (t) => {
    const advance = mockClock(t);
    const { client, send } = await serve(t, formatEntries(1));
    const batches = client.tailBatches({ tags: ['a'] });
    assert.equal(await readNext(batches), '1 @1');
    advance(15_000);
    await send(':\n\nid: 40\n\n');
    assert.equal(await readNext(batches), ' @40');
    advance(15_000);
    await send(formatReset(90, 'trimmed'));
    await assert.rejects(batches.next(), { name: 'LogResetError', reason: 'trimmed' });
  });

  it('yields an empty batch only for a filter, a new position, and once a second', async (t) => {
    const advance = mockClock(t);
    async function* listSteps() {
      for (const searched of ['5', '5', '6', '7', '8', '8', '8']) {
        advance(600);
        yield { searched };
      }
    }
    const run = (options: object) =>
      collected(collectBatches(listSteps(), new CancelScope([]), options));
    assert.deepEqual((await run({ tags: ['a'], after: '5' })).map(summarize), [' @6', ' @8']);
    assert.deepEqual(await run({}), []);
  });

  it('limits the characters of a batch', async () => {
    const message = 'x'.repeat(8 * 1024 * 1024);
    async function* listSteps() {
      for (const seq of range(1, 5)) yield { seq, id: String(seq), time: formatTime(seq), message };
    }
    const batches = await collected(collectBatches(listSteps(), new CancelScope([]), {}));
    assert.deepEqual(batches.map(summarize), ['1,2 @2', '3,4 @4']);
  });

  it('rejects an invalid max, and yields nothing after an abort', async (t) => {
    const { client } = await serve(t, formatEntries(1, 2));
    for (const max of [0, 1.5, Number.NaN, '2' as never])
      await assert.rejects(client.tailBatches({ max }).next(), RangeError);
    const stop = new AbortController();
    const batches = client.tailBatches({ max: 1, signal: stop.signal });
    await batches.next();
    stop.abort();
    await assert.rejects(batches.next(), { name: 'AbortError' });
  });
});
