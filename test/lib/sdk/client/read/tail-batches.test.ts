/** `tailBatches`: where a batch ends, and which position it has. */
import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { startNodes } from '../../../../../harness/sdk/client/layouts.ts';
import {
  clientOf,
  collected,
  fakeNode,
  seqsOf,
} from '../../../../../harness/sdk/client/support.ts';
import { range } from '../../../../../harness/support/range.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import type { TailBatch } from '../../../../../src/client.ts';
import { CancelScope } from '../../../../../src/lib/sdk/client/cancel-scope.ts';
import { collectBatches } from '../../../../../src/lib/sdk/client/read/tail-batches.ts';

const formatEntries = (...seqs: number[]) =>
  seqs.map((seq) => `id: ${seq}\ndata: {"seq":${seq},"message":"m"}\n\n`).join('');
const formatReset = (from: number, reason: string) =>
  `id: ${from - 1}\nevent: reset\ndata: ${JSON.stringify({ from, reason, logId: 'log' })}\n\n`;
const summarize = ({ entries, position }: TailBatch) => `${seqsOf(entries)} @${position}`;
const readNext = async (batches: AsyncGenerator<TailBatch, void>) =>
  summarize((await batches.next()).value as TailBatch);

/** A node that begins its nth event stream with the nth text, and keeps it open. */
async function serve(t: TestContext, ...texts: string[]) {
  const streams: ServerResponse[] = [];
  const respond = (res: ServerResponse) => {
    res.writeHead(200, { 'content-type': 'text/event-stream', 'log-length': 0, 'log-epoch': 1 });
    res.write(texts[streams.push(res) - 1] ?? ':\n\n');
  };
  const send = (text: string) => new Promise((done) => streams.at(-1)?.write(text, done));
  return { ...(await fakeNode(t, respond, { signal: t.signal })), streams, send };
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
    await client.append(range(1, 2500).map(String));
    const seqs: number[] = [];
    let after: string | undefined;
    while (seqs.length < 2500) {
      for await (const { entries, position } of client.tailBatches({ after })) {
        assert(entries.length >= 1 && entries.length <= 1000);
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
    assert.equal(seen[1]?.headers['last-event-id'], '1');
  });

  it('calls onReset after the caller has the entries before the reset', async (t) => {
    const { client } = await serve(
      t,
      formatEntries(1, 2) + formatReset(2, 'cut') + formatEntries(2),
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
      for (const seq of range(1, 4)) yield { seq, id: String(seq), message };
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
