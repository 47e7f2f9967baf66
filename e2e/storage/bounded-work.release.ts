/**
 * No request stalls a node. For each input of the table, the work in any one turn of the event loop
 * stays within the bounds that `docs/internals/storage.md` states. The log is larger than the block cache.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Dice } from '../../harness/server/support.ts';
import { append, type HasUrl, health, request } from '../../harness/support/http/client.ts';
import { ConsumerAt, idsOf, LONG_POLL, seqsOf } from '../../harness/support/http/consumers.ts';
import { range } from '../../harness/support/range.ts';
import { CountedMaster, type Work } from '../../harness/support/work/work.ts';

const TURN_MAX: Work = { blocks: 32, blockingReads: 32, searchSteps: 4096 };

/** Entry `n` has the key `keyOf(n)`, and the tags `id:<n>`, `topic:<n mod 100>` and `shop:1`. */
const ENTRIES = 20_000;
/** The segments have about 64 KiB for every 90 entries. */
const BLOCKS = ENTRIES / 70;
const NDJSON = 'application/x-ndjson';

const textOf = (n: number) => `${n}:`.padEnd(600, 'x');
const keyOf = (n: number) => `invoice/${n}/a`;
const tagsOf = (n: number) => [`id:${n}`, `topic:${n % 100}`, 'shop:1'];

function shuffle(numbers: readonly number[]): number[] {
  const dice = new Dice(1);
  const ranked = numbers.map((n) => [dice.integer(0, 2 ** 30), n] as const);
  return ranked.sort(([a], [b]) => a - b).map(([, n]) => n);
}

/** This many of the entries, in random order. */
const pickEntries = (count: number) => shuffle(range(1, ENTRIES)).slice(0, count);

function buildBulk(numbers: readonly number[]) {
  return { messages: numbers.map(textOf), keys: numbers.map(keyOf), tags: numbers.map(tagsOf) };
}

/** How many appends of a bulk response have each status. */
function countStatuses(lines: string): Record<number, number> {
  const counts: Record<number, number> = {};
  for (const line of lines.split('\n').filter((text) => text !== '')) {
    const { status, count } = JSON.parse(line);
    counts[status] = (counts[status] ?? 0) + count;
  }
  return counts;
}

/** Bypasses the validation of responses, which is slow for 10,000 lines. */
async function postBulk(master: HasUrl, ...bodies: object[]): Promise<Record<number, number>> {
  const headers = { 'content-type': bodies.length > 1 ? NDJSON : 'application/json' };
  const body = bodies.map((one) => JSON.stringify(one)).join('\n');
  const response = await fetch(`${master.url}/appends`, { method: 'POST', headers, body });
  return countStatuses(await response.text());
}

async function readLines(url: string): Promise<number> {
  const response = await fetch(url, { headers: { accept: NDJSON } });
  assert.equal(response.status, 200);
  return (await response.text()).split('\n').length - 1;
}

/** Appends keys that differ only in a number, in random order. */
async function appendOrders(master: HasUrl, count: number, parity: 0 | 1): Promise<void> {
  const ids = shuffle(range(1, 6000)).slice(0, count);
  const keys = ids.map((id) => `order-${100_000_000 + 2 * id + parity}`);
  assert.deepEqual(await postBulk(master, { messages: keys, keys }), { 201: count });
}

interface Input {
  /** Not counted. */
  prepare?(master: CountedMaster): Promise<unknown>;
  run(master: HasUrl): Promise<unknown>;
  /** A limit on the blocks of all turns together. */
  readonly blocksMax?: number;
}

const INPUTS: Record<string, Input> = {
  '10,000 duplicates in one request': {
    blocksMax: BLOCKS,
    async run(master) {
      assert.deepEqual(await postBulk(master, buildBulk(pickEntries(10_000))), { 200: 10_000 });
    },
  },
  'duplicates among new appends, which seal segments': {
    blocksMax: BLOCKS,
    async run(master) {
      const numbers = shuffle([...pickEntries(2000), ...range(ENTRIES + 1, ENTRIES + 2000)]);
      assert.deepEqual(await postBulk(master, buildBulk(numbers)), { 200: 2000, 201: 2000 });
    },
  },
  'a bulk stream with one duplicate in each line': {
    async run(master) {
      const lines = pickEntries(500).map((n) => buildBulk([n]));
      assert.deepEqual(await postBulk(master, ...lines), { 200: 500 });
    },
  },
  'concurrent retries of single appends, each with Log-After-Key': {
    async run(master) {
      const retries = pickEntries(200).map(async (n) => {
        const headers = { 'idempotency-key': keyOf(n), 'log-after-key': keyOf(ENTRIES + 1 - n) };
        const { status } = await append(master, { message: textOf(n), tags: tagsOf(n) }, headers);
        assert.equal(status, 200);
      });
      await Promise.all(retries);
    },
  },
  '2,000 conditions that fail at old entries': {
    blocksMax: BLOCKS,
    async run(master) {
      const numbers = pickEntries(2000);
      const keys = numbers.map((n) => `second/${n}/a`);
      const unless = numbers.map((n) => ({ tags: [`id:${n}`] }));
      assert.deepEqual(await postBulk(master, { messages: keys, keys, unless }), { 412: 2000 });
    },
  },
  'a condition that every block may match': {
    async run(master) {
      const unless = { tags: [['topic:1', 'topic:2']] };
      assert.equal((await append(master, { message: 'a', unless })).status, 201);
    },
  },
  'a plain read': {
    async run({ url }) {
      assert.equal(await readLines(`${url}/messages?limit=${ENTRIES}`), ENTRIES);
      const list = await fetch(`${url}/messages?limit=${ENTRIES}`);
      assert.equal(((await list.json()) as string[]).length, ENTRIES);
    },
  },
  'a filtered read': {
    async run({ url }) {
      assert.equal(await readLines(`${url}/messages?tags=topic:7&limit=200`), 200);
      assert.equal(await readLines(`${url}/messages?tags=topic:1,topic:2`), 0);
    },
  },
  'the frames of a repair': {
    async run(master) {
      const { logId, epoch } = await health(master);
      await readLines(`${master.url}/repair?logId=${logId}&epoch=${epoch}&from=1&to=${ENTRIES}`);
    },
  },
  'new keys like order-100178311 in random order': {
    blocksMax: 10,
    async prepare(master) {
      await appendOrders(master, 6000, 0);
      await append(master, { message: 'seals the segment' });
    },
    run: (master) => appendOrders(master, 2000, 1),
  },
  'an ack with the whole log between two matches of one key': {
    async run(master) {
      const tags = [['id:1'], [`id:${ENTRIES}`]];
      const consumer = await new ConsumerAt(master, 'ordered').create({ tags, orderBy: 'shop:' });
      const first = await consumer.take({ max: 2 }, LONG_POLL);
      const second = await consumer.take({ ack: idsOf(first) }, LONG_POLL);
      assert.deepEqual([seqsOf(first), seqsOf(second)], [[1], [ENTRIES]]);
    },
  },
  'the first pull at a new master, with 9,000 dead letters': {
    async prepare(master) {
      const consumer = new ConsumerAt(master, 'failing');
      await consumer.create({ orderBy: 'id:', maxAttempts: 1 });
      for (let left = 9000; left > 0;) {
        const ids = idsOf(await consumer.take({ max: Math.min(1000, left) }, LONG_POLL));
        await consumer.take({ nack: ids.map((id) => ({ id })), max: 0 });
        left -= ids.length;
      }
      await master.start();
    },
    async run(master) {
      assert.deepEqual(seqsOf(await new ConsumerAt(master, 'failing').take({}, LONG_POLL)), [9001]);
    },
  },
  'the status of old messages at a new master, with those dead letters': {
    prepare: (master) => master.start(),
    async run(master) {
      const consumer = new ConsumerAt(master, 'failing');
      const polls = pickEntries(200).map(async (seq) => {
        const { body } = await consumer.get(`/messages/${seq}`);
        assert.equal(body.state === 'dead', seq <= 9000);
        assert.equal(body.key, `id:${seq}`);
      });
      await Promise.all(polls);
    },
  },
  '/metrics, GET /consumers and a PUT, with a filtered consumer behind': {
    async run(master) {
      const consumer = await new ConsumerAt(master, 'behind').create({ tags: ['topic:7'] });
      for (const path of ['/metrics', '/consumers'])
        assert.equal((await request(master.url + path)).status, 200);
      assert.equal((await consumer.put({ tags: ['topic:7'] })).status, 200);
    },
  },
  // Last, because it removes the entries that the others need.
  'a trim, /health and /metrics': {
    async run({ url }) {
      const trim = await request(`${url}/messages?before=${ENTRIES}`, { method: 'DELETE' });
      assert.deepEqual(trim.body, { start: ENTRIES });
      for (const path of ['/health', '/metrics'])
        assert.equal((await request(url + path)).status, 200);
    },
  },
};

it('a master does a bounded amount of work in each turn of the event loop', async (t) => {
  const master = await new CountedMaster(t).start();
  for (let from = 1; from <= ENTRIES; from += 1000)
    assert.deepEqual(await postBulk(master, buildBulk(range(from, from + 999))), { 201: 1000 });
  for (const [name, { prepare, run, blocksMax = Number.POSITIVE_INFINITY }] of Object.entries(
    INPUTS,
  )) {
    await t.test(`for ${name}`, async (row) => {
      await prepare?.(master);
      const { largest, total } = await master.countWork(() => run(master));
      row.diagnostic(JSON.stringify({ largest, total }));
      for (const kind of Object.keys(TURN_MAX) as (keyof Work)[])
        assert.ok(largest[kind] <= TURN_MAX[kind], `${largest[kind]} ${kind} in one turn`);
      assert.ok(total.blocks <= blocksMax, `${total.blocks} blocks in all`);
    });
  }
});
