/**
 * Reads under the memory budget, from a real disk. Clients use a Unix socket, whose buffer in the OS
 * is small, so that a paused client soon blocks its response.
 */

import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { quickDisk } from '../../../../../harness/server/storage/sealed-support.ts';
import { FIRST, watched } from '../../../../../harness/server/storage/support.ts';
import { newDirectory } from '../../../../../harness/support/directory.ts';
import { range } from '../../../../../harness/support/range.ts';
import { waitFor } from '../../../../../harness/support/wait.ts';
import type { NodePort } from '../../../../../src/lib/server/api/ports.ts';
import { readEntry } from '../../../../../src/lib/server/api/read/entry.ts';
import { READS_TURN_MS } from '../../../../../src/lib/server/api/read/limits.ts';
import { listRoute } from '../../../../../src/lib/server/api/read/messages.ts';
import { ConsumerReplica } from '../../../../../src/lib/server/consumers/table/replica.ts';
import { packMessages } from '../../../../../src/lib/server/core/log/messages.ts';
import {
  createServer,
  JSON_ONLY,
  route,
} from '../../../../../src/lib/server/http/inbound/server.ts';
import {
  memoryBudget,
  sizeMemoryBudget,
} from '../../../../../src/lib/server/http/memory-budget.ts';
import { processHeap } from '../../../../../src/lib/server/runtime/process/memory-limit.ts';
import type { SealedLog } from '../../../../../src/lib/server/storage/sealed/sealed-log.ts';

const MIB = 2 ** 20;
const LIST = 'application/json';
const LINES = 'application/x-ndjson';
const EVENTS = 'text/event-stream';
/** The time of the first batch; each further one is a second later. */
const TIME = Date.UTC(2026, 0, 1);
/** Two batches of this size do not fit in the cache together. */
const LARGE_BATCH = { count: 50, bytes: 100_000 };

interface Batch {
  readonly count: number;
  readonly bytes: number;
}

function buildMessage(seq: number, bytes: number): string {
  return `${seq}${bytes < 50_000 ? 'ї' : ''}`.padEnd(bytes, 'abcdefg');
}

async function readAll(stream: Readable): Promise<Buffer> {
  return Buffer.concat(await stream.toArray());
}

/** Sets the shares of responses and blocks until the test ends. */
function limitBudget(t: TestContext, bytes: number): void {
  memoryBudget.responses.bytesMax = bytes;
  memoryBudget.blocks.bytesMax = bytes;
  t.after(() => sizeMemoryBudget(Number.POSITIVE_INFINITY, 0));
}

function awaitUnusedBudget(): Promise<unknown> {
  const { responses, blocks } = memoryBudget;
  return waitFor('the budget to be released', () => responses.used === 0 && blocks.used === 0);
}

/** Serves the batches, all of whose messages have the tag `a`. On disk, each has its own segment. */
async function serveLog(t: TestContext, batches: readonly Batch[], hasDisk = true) {
  const directory = newDirectory(t);
  const counts = { blockingReads: 0 };
  const readSync = ((...args: Parameters<typeof fs.readSync>) => {
    // Other tests cover the small reads of indexes.
    if (((args as unknown[])[3] as number) > 20_000) counts.blockingReads += 1;
    return fs.readSync(...args);
  }) as typeof fs.readSync;
  const options = { segmentBytes: 1000, disk: quickDisk({ readSync }) };
  const replica = hasDisk
    ? (await watched(t, join(directory, 'log'), options)).replica
    : new ConsumerReplica();
  const { log } = replica;
  replica.begin('L');
  for (const [index, { count, bytes }] of [...batches, { count: 1, bytes: 1 }].entries()) {
    const seqs = range(log.length + 1, log.length + count);
    const messages = packMessages(seqs.map((seq) => buildMessage(seq, bytes)));
    const times = [[0, TIME + 1000 * index] as const];
    const keys = seqs.map((seq) => [seq, `batch ${index}`] as const);
    assert(replica.append({ ...messages, times, tags: seqs.map(() => 'a') }, FIRST, keys));
  }
  assert.equal(log.coldLength, hasDisk ? log.length - 1 : 0);
  const { length } = log;
  const core = { log, length, committed: length, logId: 'L', logEpoch: 1, activeMaster: null };
  const port = { core, staleness: () => null, now: () => 0 } as unknown as NodePort;
  const routes = [
    listRoute(port),
    route('GET', '/messages/{}', 'client', JSON_ONLY, (context) =>
      readEntry(port, null, false, context),
    ),
  ];
  const logger = { debug: () => {}, error: (line: unknown) => assert.fail(String(line)) };
  const { server } = createServer({ routes, apiToken: null, clusterToken: null, logger });
  const socketPath = join(directory, 'socket');
  await new Promise<void>((resolve) => server.listen(socketPath, resolve));
  t.after(() => server.close().closeAllConnections());
  /** Resolves with a response that is paused until it is read. */
  const open = (path: string, accept = LIST) =>
    new Promise<http.IncomingMessage>((resolve, reject) => {
      const request = http.get({ socketPath, path, headers: { accept }, agent: false });
      request
        .on('error', reject)
        .on('response', (response) => resolve(response.on('error', () => {})));
    });
  const read = async (path: string, accept = LIST) => readAll(await open(path, accept));
  return { log, cold: log.cold as SealedLog, counts, socketPath, open, read };
}

/** Every kind of read of these entries. */
function listReads(from: number, limit: number): [path: string, accept: string][] {
  return ['', '&tags=a'].flatMap((filter) =>
    [LIST, LINES, EVENTS].map((accept): [string, string] => [
      `/messages?from=${from}&limit=${limit}${filter}`,
      accept,
    ]),
  );
}

const heap = processHeap();

/** The bytes of the live objects and buffers. */
function measureMemory(): number {
  heap.collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

for (const hasDisk of [true, false]) {
  describe(`reads ${hasDisk ? 'from disk' : 'from memory'}`, () => {
    it('return the same bytes with a full, a small and no budget', async (t) => {
      const sizes = [10, 3000, 5000, 20_000, 70_000, 300_000];
      const batches = sizes.map((bytes) => ({
        count: Math.min(900, Math.ceil(4e5 / bytes)),
        bytes,
      }));
      const { log, read } = await serveLog(t, batches, hasDisk);
      const reads = [
        ...listReads(2, log.length - 1),
        [`/messages/${log.length - 1}`, LIST] as const,
      ];
      const readEach = () => Promise.all(reads.map(([path, accept]) => read(path, accept)));
      const expected = await readEach();
      const texts = range(2, log.length).map((seq) => Buffer.from(log.textAt(seq)));
      assert(expected[0]?.equals(Buffer.from(`[${texts}]\n`)));
      for (const bytes of [2 * MIB, 0]) {
        limitBudget(t, bytes);
        for (const [index, body] of (await readEach()).entries())
          assert(body.equals(expected[index] as Buffer), `${reads[index]} with ${bytes} bytes`);
      }
      await awaitUnusedBudget();
    });

    it('hold little memory for paused clients, block no other read, and resume', async (t) => {
      const largeMessage = { count: 1, bytes: 3_000_000 };
      const batches = [LARGE_BATCH, LARGE_BATCH, LARGE_BATCH, largeMessage, largeMessage];
      const { open, read } = await serveLog(t, batches, hasDisk);
      limitBudget(t, 8 * MIB);
      const reads = [1, 51, 101].flatMap((from) => listReads(from, 15));
      reads.push(...listReads(151, 1), ['/messages/152', LIST]);
      const before = measureMemory();
      const paused = await Promise.all([...reads, ...reads, ...reads].map((args) => open(...args)));
      assert.equal(JSON.parse(String(await read('/messages/152'))).message.length, 3_000_000);
      await waitFor('the leases to end', () => memoryBudget.blocks.free >= 0);
      assert(memoryBudget.responses.free >= 0);
      // The two shares, the cache, and the buffers of the clients.
      await waitFor('little memory', () => measureMemory() - before < 36 * MIB);
      for (const [index, args] of reads.entries()) {
        const body = await readAll(paused[index] as http.IncomingMessage);
        assert(body.equals(await read(...args)), `${args}`);
      }
      for (const response of paused) response.destroy();
      await awaitUnusedBudget();
    });
  });
}

describe('the blocks of reads', () => {
  it('are loaded once per pass, although two readers need more than the cache', async (t) => {
    const { cold, read } = await serveLog(t, [LARGE_BATCH, LARGE_BATCH]);
    for (const [index, first] of listReads(1, 50).entries()) {
      cold.reader.clear();
      const before = cold.reader.reads;
      const second = listReads(51, 50)[index] as typeof first;
      await Promise.all([first, second].map((args) => read(...args)));
      // A filtered page first searches for its end.
      const passes = first[0].includes('tags') && first[1] !== EVENTS ? 2 : 1;
      assert(cold.reader.reads - before <= 2 * passes, `${first}`);
    }
  });

  it('are never loaded synchronously', async (t) => {
    for (const bytes of [1000, 10_000]) {
      const batch = { count: 50, bytes };
      const { cold, counts, read } = await serveLog(t, [batch, batch, batch]);
      const at = (seconds: number) => new Date(TIME + 1000 * seconds).toISOString();
      const reads = [
        ...listReads(50, 3),
        ['/messages/75', LIST],
        [`/messages?since=${at(0)}&until=${at(2)}&limit=60`, LIST],
        [`/messages?since=${at(1)}&until=${at(2)}&limit=1&tags=a`, LINES],
        [`/messages?since=${at(1)}&limit=51`, EVENTS],
        ['/messages?before=76&last=60', LIST],
        ['/messages?before=76&last=60&tags=a', LINES],
      ] as const;
      for (const [path, accept] of reads) {
        cold.reader.clear();
        counts.blockingReads = 0;
        assert.doesNotMatch(String(await read(path, accept)), /"status"/);
        assert.equal(counts.blockingReads, 0, `${path} as ${accept}`);
      }
    }
  });
});

describe('many reads that arrive together', () => {
  it('do not all run in one turn of the event loop', async (t) => {
    const { log, socketPath } = await serveLog(t, [{ count: 1, bytes: 10 }], false);
    let readsInTurn = 0;
    let readsMax = 0;
    // Each read takes 1 ms.
    const { mock } = t.mock.method(log, 'tagsAt', () => {
      if (readsInTurn++ === 0) nextTurn().then(() => (readsInTurn = 0));
      readsMax = Math.max(readsMax, readsInTurn);
      return '';
    });
    t.mock.method(performance, 'now', () => mock.callCount());
    const socket = net.connect(socketPath).resume();
    socket.write('GET /messages/1 HTTP/1.1\r\nHost: x\r\n\r\n'.repeat(300));
    await waitFor('all reads', () => mock.callCount() === 300);
    socket.destroy();
    assert(readsMax <= 4 * READS_TURN_MS, `${readsMax} reads in one turn`);
  });
});

describe('a message that is sent in pieces', () => {
  const batches = [{ count: 1, bytes: 5_000_000 }];

  it('is completed although it is trimmed meanwhile', async (t) => {
    const { log, open } = await serveLog(t, batches);
    const response = await open('/messages/1');
    log.trim(2);
    assert.equal(JSON.parse(String(await readAll(response))).message, buildMessage(1, 5_000_000));
  });

  it('aborts its response if it is trimmed after its lease has ended', async (t) => {
    const { log, open } = await serveLog(t, batches);
    limitBudget(t, MIB);
    const response = await open('/messages?limit=1', EVENTS);
    await waitFor('the client to block', () => response.readableLength > 0);
    await waitFor('the lease to end', () => memoryBudget.blocks.used === 0);
    log.trim(2);
    await assert.rejects(readAll(response), { code: 'ECONNRESET' });
  });
});

describe('pipelined reads', () => {
  it('buffer nothing beyond the budget until their turn, and are all answered', async (t) => {
    const { socketPath, read } = await serveLog(t, [{ count: 1, bytes: 15_000 }], false);
    limitBudget(t, 0);
    const request = 'GET /messages/1 HTTP/1.1\r\nHost: x\r\n';
    const socket = net.connect(socketPath);
    socket.write(`${`${request}\r\n`.repeat(199)}${request}Connection: close\r\n\r\n`);
    await waitFor('the client to block', () => memoryBudget.responses.used > 0);
    await read('/messages/1');
    assert(memoryBudget.responses.used < 50_000, `${memoryBudget.responses.used}`);
    assert.equal(String(await readAll(socket)).match(/HTTP\/1.1 200/g)?.length, 200);
  });

  it('release their memory when the connection closes', async (t) => {
    const { socketPath } = await serveLog(t, [LARGE_BATCH, { count: 1, bytes: 5_000_000 }]);
    const socket = net.connect(socketPath);
    for (const [path, accept] of [...listReads(1, 50), ...listReads(51, 1)])
      socket.write(`GET ${path} HTTP/1.1\r\nHost: x\r\nAccept: ${accept}\r\n\r\n`);
    await waitFor('both blocks to be leased', () => memoryBudget.blocks.used > 9e6);
    socket.destroy();
    await awaitUnusedBudget();
  });
});
