/** Hostile connections: slow, idle, not reading, flooding, or waiting by the thousand. */

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { describe, it } from 'node:test';
import { isInDepth } from '../../harness/support/depth.ts';
import {
  append,
  health,
  messages,
  mustAppend,
  request,
} from '../../harness/support/http/client.ts';
import { openRaw, type RawConnection, rawAppend } from '../../harness/support/http/raw.ts';
import { freePort } from '../../harness/support/nodes/port.ts';
import { type NodeProcess, processes } from '../../harness/support/nodes/processes.ts';
import { peakMebibytes, residentMebibytes } from '../../harness/support/nodes/usage.ts';
import { isBun } from '../../harness/support/runtime.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';

const skip = !existsSync('/proc');
/** For the costly tests of limits that no documented guarantee names. */
const skipCostly = !isInDepth && 'only with TEST_ALL=1';
/** 20 stalled readers of a large log may use 64 MB in total. */
const STALLED_READERS_MEBIBYTES_MAX = 64e6 / 1024 / 1024;

/** Checks that other clients are served meanwhile. */
async function appendMeanwhile(master: NodeProcess): Promise<void> {
  const soon = AbortSignal.timeout(DEADLINE_MS);
  const response = await append(master, { message: 'm', w: 1 }, {}, soon);
  assert.equal(response.status, 201);
}

const get = (path: string, accept = '*/*') =>
  `GET ${path} HTTP/1.1\r\nHost: x\r\nAccept: ${accept}\r\n\r\n`;
const countOf = (text: string, part: string) => text.split(part).length - 1;

describe('stalled readers', () => {
  it('use less than 64 MB when 20 of them request 45 MB, in every format', {
    skip: skip || skipCostly,
  }, async (t) => {
    const master = await processes.startMaster(t, []);
    const big = Array<string>(15).fill('x'.repeat(1_000_000));
    for (let i = 0; i < 3; i += 1) {
      assert.equal((await append(master, { messages: big, w: 1 })).status, 201);
    }
    // Warm up first: the one-time cost of reading is not part of the limit.
    assert.equal((await messages(master)).length, 45);
    const before = await residentMebibytes(master);
    const forms = ['application/json', 'application/x-ndjson', 'text/event-stream'];
    const readers = Array.from({ length: 20 }, (_, i) =>
      openRaw(t, master).send(get('/messages', forms[i % forms.length])),
    );
    for (const reader of readers) {
      await reader.until('HTTP/1.1 200');
      reader.pause();
    }
    let grown = 0;
    for (let i = 0; i < 20; i += 1) {
      await appendMeanwhile(master);
      grown = Math.max(grown, (await residentMebibytes(master)) - before);
    }
    t.diagnostic(`20 stalled readers of 45 MB: ${grown.toFixed(1)} MiB`);
    assert(grown < STALLED_READERS_MEBIBYTES_MAX, `they cost ${grown} MiB`);
    // One reader resumes, and gets the whole log as of its request.
    const [reader] = readers as [RawConnection];
    reader.resume();
    await waitFor('the whole log', () => reader.received.length > 45_000_000);
    assert.equal(master.stderr, '');
  });

  it('use less than 64 MB when 20 of them tail a growing log', { skip }, async (t) => {
    const master = await processes.startMaster(t, []);
    // Small entries are copied for each reader; large ones would be views of the log.
    const batch = { messages: Array<string>(7500).fill('x'.repeat(2000)), w: 1 };
    const read = openRaw(t, master).send(get('/messages', 'text/event-stream'));
    const grow = async () => assert.equal((await append(master, batch)).status, 201);
    const readUntil = async (seq: number) => {
      await waitFor(`seq ${seq}`, () =>
        read.received.includes(`id: ${seq}-`, read.received.length - 5000),
      );
    };
    for (let i = 0; i < 2; i += 1) await grow();
    await readUntil(15_000);
    const before = await residentMebibytes(master);
    const after = 'text/event-stream\r\nLast-Event-ID: 15000';
    const stalled = Array.from({ length: 20 }, () =>
      openRaw(t, master).send(get('/messages', after)),
    );
    for (const reader of stalled) {
      await reader.until('HTTP/1.1 200');
      reader.pause();
    }
    for (let i = 0; i < 2; i += 1) await grow();
    await readUntil(30_000);
    for (let i = 0; i < 20; i += 1) await appendMeanwhile(master);
    let grown = 0;
    // Garbage from the appends is collected eventually; buffers kept for stalled readers would not
    // be.
    await waitFor('20 stalled tails of 30 MB to use less than 64 MB', async () => {
      await appendMeanwhile(master);
      // The log itself has grown by 30 MB.
      grown = (await residentMebibytes(master)) - before - 30e6 / 1024 / 1024;
      return grown < STALLED_READERS_MEBIBYTES_MAX;
    }).finally(() => t.diagnostic(`20 stalled tails of 30 MB: ${grown.toFixed(1)} MiB`));
    const [reader] = stalled as [RawConnection];
    reader.resume();
    const last = `id: ${(await health(master)).length}-`;
    const isAll = () => reader.received.includes(last, reader.received.length - 5000);
    await waitFor('the resumed tail to receive every entry', isAll);
    assert.equal(master.stderr, '');
  });

  it('use less than 200 MiB when each pipelines 1,000 requests for an entry', {
    skip: skip || skipCostly,
  }, async (t) => {
    const master = await processes.startMaster(t, []);
    await mustAppend(master, { messages: ['x'.repeat(1_000_000), 'y'.repeat(50_000)], w: 1 });
    assert.equal((await request(`${master.url}/messages/1`)).status, 200);
    const before = await residentMebibytes(master);
    for (const path of ['/messages/1', '/messages?from=2', '/messages/2']) {
      const stalled = Array.from({ length: 5 }, () =>
        openRaw(t, master).pause().send(get(path).repeat(1000)),
      );
      for (let i = 0; i < 5; i += 1) await appendMeanwhile(master);
      const grown = (await residentMebibytes(master)) - before;
      // Without backpressure, one such connection takes 1,300 MiB.
      assert(grown < 200, `5000 unread responses cost ${grown} MiB`);
      for (const connection of stalled) connection.destroy();
    }
    const reader = openRaw(t, master).send(get('/messages/2').repeat(100));
    const whole = () => countOf(reader.received, '"acked":["master"]') === 100;
    await waitFor('all responses on a connection that reads', whole);
    assert.equal(master.stderr, '');
  });

  for (const [what, path] of [
    ['an entry', '/messages/1'],
    ['a page that doubles in size as a result', '/messages?from=2&limit=1'],
    ['a future entry', '/messages?from=3&minSeq=3&limit=1'],
  ]) {
    it(`fit in a heap of 100 MiB when 50 of them each send 1,000 lines for ${what}`, {
      skip: skipCostly || isBun,
    }, async (t) => {
      // The results would take 3 GB or more. Resident memory would also count their garbage.
      const master = await processes.startMaster(t, [], {
        NODE_OPTIONS: '--max-old-space-size=100',
      });
      await mustAppend(master, { messages: ['x'.repeat(60_000), '"'.repeat(30_000)], w: 1 });
      const body = `${JSON.stringify({ path, prefer: 'wait=60' })}\n`.repeat(1000);
      const headers = `Content-Type: application/x-ndjson\r\nContent-Length: ${body.length}`;
      const post = `POST /reads HTTP/1.1\r\nHost: x\r\n${headers}\r\n\r\n${body}`;
      const stalled = Array.from({ length: 50 }, () => openRaw(t, master).pause().send(post));
      await request(`${master.url}/livez`);
      // All waiting lines get their results in one turn.
      await mustAppend(master, { message: 'y'.repeat(60_000), w: 1 });
      for (let i = 0; i < 5; i += 1) await appendMeanwhile(master);
      assert.equal((await request(`${master.url}/messages/1`)).status, 200);
      // A reader that resumes gets a result for each line.
      const [reader] = stalled as [RawConnection];
      assert.equal(countOf(await reader.resume().until('\r\n0\r\n\r\n'), '{"at":'), 1000);
      assert.equal(master.stderr, '');
    });
  }
});

describe('thousands of connections', { skip: skipCostly }, () => {
  it('use less than 100 MiB when 2,000 are idle, while other clients are served', {
    skip,
  }, async (t) => {
    const master = await processes.startMaster(t, []);
    const before = await residentMebibytes(master);
    const idle: RawConnection[] = [];
    for (let i = 0; i < 2000; i += 1) {
      // Some have sent nothing, some a request, and some a part of one.
      const bytes = ['', get('/livez'), 'GET /livez HTT', rawAppend({ message: 'a' }).slice(0, -3)];
      idle.push(openRaw(t, master).send(bytes[i % bytes.length] as string));
      if (i % 200 === 0) await appendMeanwhile(master);
    }
    await waitFor(
      'the responses',
      () => idle.filter(({ received }) => received !== '').length >= 500,
    );
    await appendMeanwhile(master);
    const grown = (await residentMebibytes(master)) - before;
    t.diagnostic(`2000 idle connections: ${grown.toFixed(1)} MiB`);
    assert(grown < 100, `2000 idle connections cost ${grown} MiB`);
    assert.equal(master.stderr, '');
  });

  it('are closed with 408 when their headers trickle in', async (t) => {
    const master = await processes.startMaster(t, []);
    const slow = Array.from({ length: 100 }, () =>
      openRaw(t, master).send('POST /messages HTTP/1.1\r\nHost: x\r\n'),
    );
    const trickle = setInterval(() => {
      for (const connection of slow) connection.send('a: b\r\n');
    }, 300);
    t.after(() => clearInterval(trickle));
    const responded = () => slow.filter(({ received }) => received !== '');
    await waitFor('a response on every connection', () => responded().length === slow.length);
    await appendMeanwhile(master);
    for (const { received } of slow) assert.match(received, /^HTTP\/1.1 408 .*request-timeout/s);
    await waitFor('all connections to close', () => slow.every(({ isClosed }) => isClosed));
    assert.equal((await health(master)).length, 1);
  });

  it('get a response to each of 22,000 pipelined requests', { skip }, async (t) => {
    const master = await processes.startMaster(t, []);
    const floods = Array.from({ length: 10 }, () => openRaw(t, master));
    for (const flood of floods) flood.send(get('/livez').repeat(2000));
    await appendMeanwhile(master);
    const appends = openRaw(t, master).send(rawAppend({ message: 'a' }).repeat(2000));
    const responseCount = (flood: RawConnection) => countOf(flood.received, 'HTTP/1.1 200');
    await waitFor('all responses', () => floods.every((flood) => responseCount(flood) === 2000));
    await waitFor('all appends', () => countOf(appends.received, 'HTTP/1.1 201') === 2000);
    assert.equal((await health(master)).length, 2001);
    assert((await peakMebibytes(master)) < 400);
    assert.equal(master.stderr, '');
  });

  it('are capped at 32,768 pipelined requests, plus one per connection', {
    skip,
  }, async (t) => {
    const master = await processes.startMaster(t, [], {
      SECONDARIES: `http://127.0.0.1:${await freePort()}`,
      QUORUM_APPEND: false,
      MAX_WAITING: 100_000,
    });
    await mustAppend(master, { message: 'a', w: 1 });
    // A waiting request also delays the responses to the requests behind it.
    const floods = Array.from({ length: 30 }, () =>
      openRaw(t, master).send(get('/messages/1?w=2').repeat(2000)),
    );
    await waitFor('some connections to be closed', () => floods.some(({ isClosed }) => isClosed));
    const { waiting } = await health(master);
    assert(waiting <= 32_768 + floods.length, `${waiting} requests are waiting`);
    await appendMeanwhile(master);
    for (const flood of floods) flood.destroy();
    await waitFor('all waiters to be released', async () => (await health(master)).waiting === 0);
    assert((await peakMebibytes(master)) < 700);
    assert.equal(master.stderr, '');
  });
});

describe('waiting clients', () => {
  it('are limited to 10,000; the next gets 503 and nothing is appended', async (t) => {
    const { master, startSecond } = await processes.startDegraded(t);
    const clients = Array.from({ length: 100 }, () => openRaw(t, master));
    for (const client of clients) client.send(rawAppend({ message: 'a', w: 3 }).repeat(100));
    await waitFor('all appends to wait', async () => (await health(master)).waiting === 10_000);
    const surplus = await append(master, { message: 'b', w: 3 });
    assert.equal(surplus.status, 503);
    assert.equal(surplus.body.type, '/problems/overloaded');
    assert.equal(surplus.body.limit, 10_000);
    assert.equal(surplus.headers.get('retry-after'), '1');
    assert.equal((await health(master)).length, 10_000);
    assert.equal((await request(`${master.url}/messages/1?w=3`)).status, 503);
    await appendMeanwhile(master);
    const noWait = await append(master, { message: 'c', w: 3 }, { prefer: 'wait=0' });
    assert.equal(noWait.status, 202);
    await startSecond();
    const responseCount = (client: RawConnection) => countOf(client.received, 'HTTP/1.1 201');
    await waitFor('every response', () => clients.every((client) => responseCount(client) === 100));
    const seqs = clients.flatMap(({ received }) => received.match(/"seq":\d+/g) ?? []);
    assert.equal(new Set(seqs).size, 10_000);
    assert.equal(master.stderr, '');
  });
});

describe('unusual HTTP requests', () => {
  it('keep all of 1,500 headers, and get 431 beyond the size limit', {
    skip: isBun && 'Bun rejects this many headers',
  }, async (t) => {
    const master = await processes.startMaster(t, []);
    const bytes = rawAppend({ message: 'a' });
    const many = bytes.replace('Host', `${'a: b\r\n'.repeat(1500)}Idempotency-Key: k\r\nHost`);
    assert.match(await openRaw(t, master).send(many).until('}'), /^HTTP\/1.1 201 /);
    assert.match(await openRaw(t, master).send(many).until('}'), /^HTTP\/1.1 200 .*duplicate/s);
    const tooMany = bytes.replace('Host', `${'abc: defgh\r\n'.repeat(2500)}Host`);
    assert.match(await openRaw(t, master).send(tooMany).closed(), /^HTTP\/1.1 431 /);
    assert.equal((await health(master)).length, 1);
  });

  it('leak no listeners when garbage follows a waiting request', async (t) => {
    const { master, startSecond } = await processes.startDegraded(t);
    const waiting = openRaw(t, master).send(rawAppend({ message: 'b', w: 3 }));
    await waitFor('the append to wait', async () => (await health(master)).waiting === 1);
    for (let i = 0; i < 50; i += 1) {
      await waiting.sendAll('garbage\r\n\r\n');
      await health(master);
    }
    await startSecond();
    assert.match(await waiting.closed(), /^HTTP\/1.1 201 /);
    // A listener per piece of garbage would make Node print a leak warning.
    assert.equal(master.stderr, '');
  });
});
