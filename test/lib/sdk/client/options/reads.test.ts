/** The options and defaults of reads and tails, in the client and in `EventLog`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  createEvents,
  DEADLINE,
  markTime,
} from '../../../../../harness/sdk/client/options/support.ts';
import {
  clientOf,
  collected,
  disableHedging,
  fakeNode,
  rejectWith,
  seqsOf,
} from '../../../../../harness/sdk/client/support.ts';
import { PAID, setUp } from '../../../../../harness/sdk/events/support.ts';
import { setFaults } from '../../../../../harness/support/http/client.ts';
import { startCluster } from '../../../../../harness/support/nodes/local.ts';
import { range } from '../../../../../harness/support/range.ts';
import { NEVER_MS } from '../../../../../harness/support/time.ts';
import type {
  Entry,
  LogReset,
  ReadOptions,
  ReplicatedLogClient,
  TailBatch,
  TailOptions,
} from '../../../../../src/client.ts';

type Call<Options, Result> = (log: ReplicatedLogClient, options: Options) => Result;

/** Each resolves with the seqs that it has read. */
const READS: Record<string, Call<ReadOptions, Promise<number[]>>> = {
  read: async (log, options) =>
    (await log.read(options)).messages.map((message) => Number(JSON.parse(message).order)),
  readAll: (log, options) => collected(log.readAll(options)).then(seqsOf),
  'events.readAll': (log, options) => collected(createEvents(log).readAll(options)).then(seqsOf),
};

const TAILS: Record<string, Call<TailOptions, AsyncIterable<Entry | TailBatch>>> = {
  tail: (log, options) => log.tail(options),
  tailBatches: (log, options) => log.tailBatches(options),
  'events.tail': (log, options) => createEvents(log).tail(options),
  'events.tailBatches': (log, options) => createEvents(log).tailBatches(options),
};

async function takeFirst<Item>(items: AsyncIterable<Item>): Promise<Item> {
  for await (const item of items) return item;
  assert.fail('the tail has ended');
}

async function readFirstSeq(tail: AsyncIterable<Entry | TailBatch>) {
  const first = await takeFirst(tail);
  return 'entries' in first ? first.entries[0]?.seq : first.seq;
}

function append(log: ReplicatedLogClient, seq: number, w: number) {
  return createEvents(log).append({ type: 'paid', order: String(seq) }, { w, key: `key-${seq}` });
}

it('with a first node that lacks the last append', async (suite) => {
  disableHedging(suite);
  const { master, s1 } = await startCluster(suite);
  await append(clientOf([master]), 1, 3);
  await setFaults(s1, { errorRate: 1 });
  const rows: [ReadOptions, number[]][] = [
    [{}, [1, 2]],
    [{ readConcern: 'local' }, [1]],
    [{ minSeq: 2, waitMs: 0 }, [1, 2]],
    [{ afterMyWrites: true, readConcern: 'majority', waitMs: 0 }, [1, 2]],
    [{ readConcern: 'linearizable', waitMs: NEVER_MS }, [1, 2]],
  ];
  for (const [name, read] of Object.entries(READS))
    for (const [options, seqs] of rows)
      await suite.test(
        `${name}({${Object.keys(options)}}) returns ${seqs}`,
        DEADLINE,
        async (t) => {
          const log = clientOf([s1, master], { signal: t.signal });
          // After the first row, this is a duplicate, which also counts as the client's write.
          await append(log, 2, 2);
          assert.deepEqual(await read(log, options), seqs);
        },
      );
});

it('with five messages, of which four are committed', async (suite) => {
  const { master, s1 } = await startCluster(suite, { count: 1, master: { QUORUM_APPEND: false } });
  const log = clientOf([master], { signal: suite.signal });
  for (const seq of [1, 2]) await append(log, seq, 2);
  const time = await markTime();
  for (const seq of [3, 4]) await append(log, seq, 2);
  await setFaults(s1, { errorRate: 1 });
  await append(log, 5, 1);
  const local = { readConcern: 'local' } as const;
  const ranges: [ReadOptions, number[]][] = [
    [local, [1, 2, 3, 4, 5]],
    [{ ...local, from: 4 }, [4, 5]],
    [{ ...local, last: 1 }, [5]],
    [{ ...local, since: time }, [3, 4, 5]],
    [{ ...local, until: time }, [1, 2]],
    [{ ...local, before: 4 }, [1, 2, 3]],
    [{ ...local, limit: 1 }, [1]],
    [{ ...local, tags: ['order:2'] }, [2]],
    [{ readConcern: 'majority' }, [1, 2, 3, 4]],
  ];
  const starts: [TailOptions, number][] = [
    [{}, 1],
    [{ from: 4 }, 4],
    [{ ...local, last: 1 }, 5],
    [{ last: 1 }, 4],
    [{ since: time }, 3],
    [{ after: (await log.read({ ...local, limit: 3 })).position }, 4],
    [{ tags: ['order:2'] }, 2],
  ];

  for (const [name, read] of Object.entries(READS)) {
    for (const [options, seqs] of ranges)
      await suite.test(`${name}({${Object.keys(options)}}) returns ${seqs}`, async () => {
        assert.deepEqual(await read(log, options), seqs);
        // A filtered read has its own cursor.
        assert.deepEqual(await read(log, { tags: ['paid'], ...options }), seqs);
      });
  }
  for (const [name, tail] of Object.entries(TAILS))
    for (const [options, seq] of starts)
      await suite.test(
        `${name}({${Object.keys(options)}}) starts at ${seq}`,
        DEADLINE,
        async () => {
          assert.equal(await readFirstSeq(tail(log, options)), seq);
        },
      );
  await suite.test('get returns an uncommitted entry only at local', async () => {
    assert.equal((await log.get(5, local)).seq, 5);
    await assert.rejects(log.get(5, { readConcern: 'majority' }), { problem: 'not-found' });
  });
});

const get: Call<ReadOptions, Promise<Entry>> = (log, options) => log.get(1, options);
for (const [name, read] of Object.entries({ ...READS, get }))
  it(`${name} lets a node wait for waitMs, rounded up, and by default for 5 s`, async (t) => {
    const { client, seen } = await fakeNode(t, rejectWith(403, 'forbidden'));
    for (const options of [{ waitMs: 1001 }, {}])
      await assert.rejects(read(client, { readConcern: 'linearizable', ...options }));
    const waits = seen.map(({ headers }) => headers.prefer);
    assert.deepEqual(waits, ['wait=2', 'wait=5']);
  });

for (const [name, tail] of Object.entries(TAILS))
  it(`${name} resumes after a reset only with onReset`, DEADLINE, async (t) => {
    const { log, events } = await setUp(t);
    await events.append([PAID, PAID, PAID]);
    const after = (await log.read({ limit: 1 })).position;
    await log.trim(3);
    await assert.rejects(readFirstSeq(tail(log, { after })), { name: 'LogResetError' });
    const reasons: string[] = [];
    const onReset = ({ reason }: LogReset) => reasons.push(reason);
    assert.equal(await readFirstSeq(tail(log, { after, onReset })), 3);
    assert.deepEqual(reasons, ['trimmed']);
  });

for (const method of ['readAll', 'tail', 'tailBatches'] as const)
  it(`events.${method} selects types before it counts last`, DEADLINE, async (t) => {
    const { events } = await setUp(t);
    await events.append([PAID, PAID, { ...PAID, type: 'mailed' }]);
    assert.equal(await readFirstSeq(events[method]({ types: ['paid'], last: 2 })), 1);
  });

it('tailBatches ends a batch at max, and by default at 1,000 entries', async (t) => {
  const message = JSON.stringify({ type: 'paid' });
  const lines = range(1, 1001).map(
    (seq) => `data:${JSON.stringify({ seq, time: new Date(seq), message })}\n\n`,
  );
  // A real node may send the entries in several parts, and a batch does not wait for the next part.
  t.mock.method(globalThis, 'fetch', async () => {
    return new Response(lines.join(''), { headers: { 'content-type': 'text/event-stream' } });
  });
  const { client } = await fakeNode(t, () => {});
  for (const source of [client, createEvents(client)]) {
    assert.equal((await takeFirst<TailBatch>(source.tailBatches({ max: 2 }))).entries.length, 2);
    assert.equal((await takeFirst<TailBatch>(source.tailBatches())).entries.length, 1000);
  }
});
