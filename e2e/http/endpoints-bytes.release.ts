/**
 * Requests that could use far more memory than their size: endless, one byte per chunk, deeply
 * nested, or many at once.
 */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { describe, it, type TestContext } from 'node:test';
import { append, frameOf, health, replicate, request } from '../../harness/support/http/client.ts';
import { openRaw } from '../../harness/support/http/raw.ts';
import { type NodeProcess, processes } from '../../harness/support/nodes/processes.ts';
import { peakMebibytes, residentMebibytes } from '../../harness/support/nodes/usage.ts';
import { isBun } from '../../harness/support/runtime.ts';
import { DEADLINE_MS, waitFor } from '../../harness/support/wait.ts';

const skip = !existsSync('/proc');
const MIB = 1024 * 1024;

async function start(t: TestContext): Promise<{ master: NodeProcess; secondary: NodeProcess }> {
  const [master, secondary] = await Promise.all([
    processes.startMaster(t, []),
    processes.startSecondary(t),
  ]);
  return { master, secondary };
}

const head = (path: string, type: string, framing: string) =>
  `POST ${path} HTTP/1.1\r\nHost: x\r\nContent-Type: ${type}\r\n${framing}\r\n\r\n`;
const CHUNKED = 'Transfer-Encoding: chunked';
const appendHead = (framing: string) => head('/messages', 'application/json', framing);
const framesHead = (framing: string) => head('/replicate', 'application/x-ndjson', framing);

/** Checks that a node still serves other clients. */
async function servesOthers(master: NodeProcess, secondary: NodeProcess): Promise<void> {
  const signal = AbortSignal.timeout(DEADLINE_MS);
  assert.equal((await append(master, { message: 'm', w: 1 }, {}, signal)).status, 201);
  assert.equal((await request(`${secondary.url}/messages`, { signal })).status, 200);
}

describe('hostile request bodies', () => {
  it('use less than 64 MiB for 600 kB in one-byte chunks', { skip }, async (t) => {
    const { master, secondary } = await start(t);
    const bytes = '1\r\nx\r\n'.repeat(10_000);
    const targets = [
      [master, appendHead(CHUNKED)],
      [secondary, framesHead(CHUNKED)],
    ] as const;
    for (const [node, start] of targets) {
      const before = await residentMebibytes(node);
      const connection = openRaw(t, node).send(start);
      for (let i = 0; i < 60; i += 1) connection.send(bytes);
      // End the body. The response proves that all of it was read.
      assert.match(await connection.send('0\r\n\r\n').until('/problems/'), /^HTTP\/1.1 400 /);
      // Keeping every one-byte chunk as a buffer would take 190 MiB.
      const grown = (await peakMebibytes(node)) - before;
      assert(grown < 64, `600 kB, byte by byte, cost ${grown} MiB`);
    }
    await servesOthers(master, secondary);
  });

  it('return 413 at the size limit if they never end', { skip }, async (t) => {
    const { master, secondary } = await start(t);
    const piece = `${MIB.toString(16)}\r\n${'x'.repeat(MIB)}\r\n`;
    const toMaster = openRaw(t, master).send(appendHead(CHUNKED));
    const toSecondary = openRaw(t, secondary).send(framesHead(CHUNKED));
    for (const connection of [toMaster, toSecondary]) {
      for (let i = 0; i < 80 && connection.received === '' && !connection.isClosed; i += 1) {
        await connection.sendAll(piece);
      }
      await waitFor(
        'a response or a close',
        () => connection.isClosed || connection.received !== '',
      );
    }
    assert.match(toMaster.received, /^HTTP\/1.1 413 /);
    // A secondary closes the connection after responding, so a client that is still sending may
    // miss the response.
    if (toSecondary.received !== '') assert.match(toSecondary.received, /^HTTP\/1.1 413 /);
    else assert(toSecondary.isClosed);
    for (const node of [master, secondary]) assert((await peakMebibytes(node)) < 500);
    await servesOthers(master, secondary);
  });

  it('are rejected for an invalid or ambiguous length', async (t) => {
    const { master, secondary } = await start(t);
    const framings: [string, number][] = [
      ['Content-Length: 9007199254740991', 413],
      ['Content-Length: 99999999999999999999999', 400],
      ['Content-Length: -1', 400],
      ['Content-Length: 1e3', 400],
      ['Content-Length: 0x10', 400],
      ['Content-Length: 5\r\nContent-Length: 6', 400],
      ['Content-Length: 15\r\nTransfer-Encoding: chunked', 400],
      ['Transfer-Encoding: chunked\r\nContent-Length: 15', 400],
      ['Transfer-Encoding: chunked, identity', 400],
      ['Transfer-Encoding: xchunked', 400],
    ];
    for (const [framing, status] of framings) {
      const response = openRaw(t, master).send(
        `${appendHead(framing)}{"message":"a"}\r\n0\r\n\r\n`,
      );
      const text = await response.until('/problems/');
      assert.match(text, new RegExp(`^HTTP/1.1 ${status} `), framing);
    }
    const ack = openRaw(t, secondary).send(
      framesHead('Content-Length: 9\r\nTransfer-Encoding: chunked'),
    );
    assert.match(await ack.until('/problems/'), /^HTTP\/1.1 400 /);
    assert.equal((await health(master)).length, 0);
  });

  it('return 400 without being parsed if they have too many JSON values', { skip }, async (t) => {
    const { master, secondary } = await start(t);
    const half = 8 * MIB - 10;
    const bodies = [
      '['.repeat(half) + ']'.repeat(half),
      `{"messages":[${'[],'.repeat(5 * MIB)}1]}`,
      `{"messages":[${'"",'.repeat(5 * MIB)}1]}`,
      `{"a":${'{"a":'.repeat(2 * MIB)}1${'}'.repeat(2 * MIB)}}`,
    ];
    for (const body of bodies) {
      const json = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
      const responses = [
        await request(`${master.url}/messages`, json),
        await replicate(secondary, [body]),
      ];
      for (const { status, body } of responses) {
        assert.equal(status, 400);
        // This is checked before parsing, which would also exceed the memory limit below.
        assert.match(body.detail, /too many values/);
      }
    }
    // A small body is parsed at any depth, and rejected because it is not a message.
    const small = '{"message":'.repeat(5000) + '1'.padEnd(5001, '}');
    const json = { method: 'POST', headers: { 'content-type': 'application/json' }, body: small };
    assert.equal((await request(`${master.url}/messages`, json)).status, 400);
    for (const node of [master, secondary]) assert((await peakMebibytes(node)) < 400);
    assert.equal(
      (await replicate(secondary, [frameOf(1, ...Array(100_001).fill(''))])).status,
      400,
    );
    assert.equal(
      (await replicate(secondary, [frameOf(1, ...Array(100_000).fill(''))])).status,
      200,
    );
  });
});

describe('hostile frames', () => {
  it('share one memory limit when many arrive at once', { skip }, async (t) => {
    const { master, secondary } = await start(t);
    const before = await residentMebibytes(secondary);
    // One shared buffer: encoding 20 strings would take too long on a busy machine.
    const half = Buffer.alloc(30 * MIB, 'x');
    const partial = Array.from({ length: 20 }, () =>
      openRaw(t, secondary).send(framesHead('Content-Length: 62914560')).send(half),
    );
    // A client that is still sending may see a reset before the response.
    const rejected = () => partial.filter(({ isClosed }) => isClosed);
    await waitFor('most frames to be rejected', () => rejected().length >= 16);
    for (const { received } of rejected())
      assert.match(received, /^$|^HTTP\/1.1 503 .*overloaded/s);
    // Rejected data may not be collected yet. Bun buffers more before it applies backpressure.
    const allowed = before + (isBun ? 500 : 400);
    await waitFor(
      `600 MiB of unfinished frames to cost less than ${allowed - before} MiB`,
      async () => {
        return (await residentMebibytes(secondary)) < allowed;
      },
    );
    // Normal frames are accepted meanwhile, and large ones once the partial frames are gone.
    assert.equal((await replicate(secondary, [frameOf(1, 'a')])).status, 200);
    for (const connection of partial) connection.destroy();
    const large = Buffer.from(JSON.stringify(frameOf(2, 'y'.repeat(40 * MIB))));
    const framing = `Content-Length: ${large.length}\r\nConnection: close`;
    const sendLarge = () => openRaw(t, secondary).send(framesHead(framing)).send(large).closed();
    const end = performance.now() + DEADLINE_MS;
    let response = await sendLarge();
    // One at a time, because two do not fit.
    while (!response.startsWith('HTTP/1.1 200 ') && performance.now() < end) {
      response = await sendLarge();
    }
    assert.match(response, /^HTTP\/1.1 200 /);
    assert.equal((await health(secondary)).length, 2);
    await servesOthers(master, secondary);
  });

  it('with any log id leave the node readable', async (t) => {
    const names = ['漢字\n"', '\u0000', '"', '💥'.repeat(100)];
    for (const logId of names) {
      const secondary = await processes.startSecondary(t);
      assert.equal((await replicate(secondary, [{ ...frameOf(1, 'a'), logId }])).status, 200);
      const response = await request(`${secondary.url}/messages`);
      assert.deepEqual(response.body, ['a']);
      const etag = response.headers.get('etag') as string;
      const again = { headers: { 'if-none-match': etag } };
      assert.equal((await request(`${secondary.url}/messages`, again)).status, 304);
      await secondary.stop();
    }
    const secondary = await processes.startSecondary(t);
    const lone = JSON.stringify({ ...frameOf(1, 'a'), logId: '\ud800' });
    assert.equal((await replicate(secondary, [lone])).status, 400);
  });
});
