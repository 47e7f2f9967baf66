/**
 * Logs of many segments on real nodes. After a SIGKILL a node has only the open segment in memory,
 * so every read and every retry of an older append goes through the indexes to the disk.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { basename } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import {
  assertSame,
  fill,
  metric,
  ndjson,
  retryBatch,
  textsFrom,
} from '../../harness/server/storage/large-log-support.ts';
import {
  indexedSegments,
  type SealedSegment,
  SMALL_SEGMENTS,
  tearIndex,
} from '../../harness/support/disk/segment-files.ts';
import {
  append,
  assertStatus,
  health,
  messages,
  mustAppend,
  request,
  untilHealth,
} from '../../harness/support/http/client.ts';
import { follow } from '../../harness/support/http/events.ts';
import { kill, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { ReplicatedLogClient } from '../../src/client.ts';

const COUNT = 1500;

/** A key that looks like a random UUID, but is the same in every run. */
function fixedUuid(number: number): string {
  const hex = createHash('sha256').update(`${number}`).digest('hex');
  return hex.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, '$1-$2-4$3-8$4-$5');
}

/** Fills the log of a master without secondaries, and kills the master. */
async function killedMaster(t: TestContext, environment = {}) {
  const cluster = processes.newDiskCluster(t, { ...SMALL_SEGMENTS, ...environment });
  const master = await cluster.startRecovered();
  const texts = await fill(master, COUNT);
  const lines = await ndjson(master);
  const segments = await indexedSegments(cluster.directory('master'), 5);
  await kill(master);
  return { cluster, texts, lines, segments };
}

describe('sealed entries after a SIGKILL', () => {
  it('are served by every kind of read', async (t) => {
    const { cluster, texts, lines, segments } = await killedMaster(t);
    const master = await cluster.startRecovered();
    const read = (query: string) => request(`${master.url}/messages${query}`);
    const entries = lines.split('\n', COUNT).map((line) => JSON.parse(line));
    const boundary = (segments[1] as SealedSegment).from;
    assert.deepEqual(master.events('index-built'), []);

    await t.test('a single entry, on both sides of a segment boundary', async () => {
      for (const seq of [700, 1, boundary - 1, boundary, COUNT]) {
        const { body } = await read(`/${seq}`);
        assert.deepEqual(
          { seq: body.seq, time: body.time, message: body.message },
          entries[seq - 1],
        );
      }
      assert((await metric(master, 'block_reads_total')) > 0);
    });

    await t.test('HEAD returns the Content-Length without reading the log', async () => {
      const readsBefore = await metric(master, 'block_reads_total');
      const { headers } = await request(`${master.url}/messages`, { method: 'HEAD' });
      assert((await metric(master, 'block_reads_total')) <= readsBefore + 2);
      const { byteLength } = await (await fetch(`${master.url}/messages`)).arrayBuffer();
      assert.equal(headers.get('content-length'), String(byteLength));
    });

    await t.test('a list, with its exact Content-Length', async () => {
      for (const [from, limit] of [
        [boundary - 3, 7],
        [333, 901],
        [1, COUNT],
      ] as const) {
        const response = await fetch(`${master.url}/messages?from=${from}&limit=${limit}`);
        const body = await response.text();
        assert.equal(response.headers.get('content-length'), String(Buffer.byteLength(body)));
        assertSame(JSON.parse(body), texts.slice(from - 1, from - 1 + limit), `from=${from}`);
      }
    });

    await t.test('NDJSON, with the original times', async () => {
      assertSame(await ndjson(master), lines, 'the log');
    });

    await t.test('since', async () => {
      for (const seq of [1, boundary, 777]) {
        const { time } = entries[seq - 1];
        const first = entries.findIndex((entry) => entry.time === time);
        assertSame((await read(`?since=${time}`)).body, texts.slice(first), `since=${time}`);
      }
    });

    await t.test('last', async () => {
      assertSame((await read('?last=1234')).body, texts.slice(-1234), 'last=1234');
    });

    await t.test('a tail, which resumes at a sealed entry and reaches new entries', async () => {
      const first = await follow(t, master, '0', '?limit=100').until(100);
      const rest = follow(t, master, first.lastId);
      await mustAppend(master, { message: 'new' });
      await rest.until(COUNT - 100 + 1);
      assertSame([...first.messages, ...rest.messages], [...texts, 'new'], 'the tail');
      assert.deepEqual(rest.resets, []);
    });
  });

  it('fill an empty secondary, and from there a master that lost its disk', async (t) => {
    const { cluster, lines } = await killedMaster(t);
    const empty = await cluster.start('s1');
    const first = await cluster.startRecovered();
    await untilHealth(empty, { length: COUNT, complete: true });
    assertSame(await ndjson(empty), lines, 'the log of the secondary');
    await kill(first, empty);

    fs.rmSync(cluster.directory('master'), { recursive: true });
    await cluster.start('s1');
    const wiped = await cluster.startRecovered();
    assertSame(await ndjson(wiped), lines, 'the recovered log');
    const { status, body } = await retryBatch(wiped, 51);
    assert.deepEqual([status, body.seq], [200, 51]);
  });

  it('count for RETAIN_BYTES, and are deleted with their indexes and keys', async (t) => {
    const { cluster, texts, segments } = await killedMaster(t);
    const retained = 600_000;
    const master = await cluster.startRecovered({ RETAIN_BYTES: `${retained}B`, RETAIN_MS: 0 });
    await mustAppend(master, { message: 'new' });
    const [oldest] = segments as [SealedSegment];
    await waitFor('the oldest segment and its index to be deleted', () => {
      return !fs.existsSync(oldest.path) && !fs.existsSync(oldest.indexPath);
    });
    await kill(master);

    const restarted = await cluster.startRecovered();
    const { start } = await health(restarted);
    const kept = await messages(restarted);
    assertSame(kept, [...texts.slice(start - 1), 'new'], 'the retained log');
    const bytes = kept.reduce((sum, text) => sum + Buffer.byteLength(JSON.stringify(text)) + 5, 0);
    assert(bytes >= retained, `${bytes} bytes are retained`);
    await assertStatus('410 trimmed', request(`${restarted.url}/messages/${start - 1}`));
    assert.equal((await retryBatch(restarted, start)).status, 200);
    assert.equal((await retryBatch(restarted, 1)).status, 201);
  });

  it('count for MAX_LOG_BYTES', async (t) => {
    const { cluster } = await killedMaster(t);
    const master = await cluster.startRecovered({ MAX_LOG_BYTES: 1_200_000 });
    await assertStatus('507 log-full', append(master, { message: 'too much' }));
    await request(`${master.url}/messages?before=1000`, { method: 'DELETE' });
    assert.equal((await append(master, { message: 'fits' })).status, 201);
  });
});

describe('idempotency keys in sealed segments', () => {
  it('return 200 for a retry, 422 for another message, and 201 for a new key', async (t) => {
    const cluster = processes.newDiskCluster(t, SMALL_SEGMENTS);
    const first = await cluster.startRecovered();
    const writer = new ReplicatedLogClient({ nodes: [first.url] });
    const appended: { texts: string[]; key: string; seq: number }[] = [];
    for (let round = 0; round < 12; round += 1) {
      const appends = Array.from({ length: 60 }, async (_, index) => {
        const texts = textsFrom(round * 60 + index, index % 10 < 2 ? 5 : 1);
        // Half of the keys are generated by the client, which uses a prefix and a counter.
        const options = index % 2 === 0 ? {} : { key: fixedUuid(round * 60 + index) };
        const { key, seq } = await writer.append(texts, options);
        appended.push({ texts, key, seq });
      });
      await Promise.all(appends);
    }
    const { length } = await health(first);
    await indexedSegments(cluster.directory('master'), 4);
    await kill(first);

    const master = await cluster.startRecovered();
    const client = new ReplicatedLogClient({ nodes: [master.url] });
    const retries = appended.map(async ({ texts, key, seq }) => {
      const receipt = await client.append(texts, { key });
      assert.deepEqual([receipt.seq, receipt.isDuplicate], [seq, true], key);
    });
    await Promise.all(retries);
    for (const { key, seq } of appended.slice(0, 4)) {
      const reused = append(master, { message: 'another' }, { 'idempotency-key': key });
      assert.equal((await assertStatus('422 idempotency-key-reused', reused)).seq, seq);
      const after = await append(master, { message: 'after' }, { 'log-after-key': `"${key}"` });
      assert.equal(after.status, 201);
    }
    for (const options of [{}, { key: fixedUuid(-1) }]) {
      assert.equal((await client.append('new', options)).isDuplicate, false);
    }
    assert.equal((await health(master)).length, length + 6);
  });
});

describe('indexes', () => {
  for (const FSYNC of ['always', 'never']) {
    it(`are rebuilt if they are missing, stale, torn or empty, with FSYNC=${FSYNC}`, async (t) => {
      const { cluster, lines, segments } = await killedMaster(t, { FSYNC });
      type Five = [SealedSegment, SealedSegment, SealedSegment, SealedSegment, SealedSegment];
      const [missing, stale, torn, empty, intact] = segments as Five;
      fs.rmSync(missing.indexPath);
      fs.copyFileSync(intact.indexPath, stale.indexPath);
      tearIndex(torn, 0.9);
      tearIndex(empty, 0);

      const master = await cluster.startRecovered();
      const broken = [missing, stale, torn, empty];
      for (const { from } of broken) {
        const { status, body } = await retryBatch(master, from);
        assert.deepEqual([status, body.seq], [200, from]);
      }
      assertSame(await ndjson(master), lines, 'the log');
      assert.deepEqual(
        master.events('index-built').map(({ file, done, total }) => [file, done, total]),
        broken.map(({ indexPath }, at) => [basename(indexPath), at + 1, segments.length]),
      );
      await indexedSegments(cluster.directory('master'));
      assert.equal(await master.stop(), 0);

      const restarted = await cluster.startRecovered();
      assertSame(await ndjson(restarted), lines, 'the log after another restart');
      assert.deepEqual(restarted.events('index-built'), []);
    });
  }

  it('are rebuilt if they belong to another log with the same file names and sizes', async (t) => {
    const [ours, theirs] = await Promise.all([killedMaster(t), killedMaster(t)]);
    for (const { indexPath } of theirs.segments) {
      fs.copyFileSync(indexPath, ours.cluster.file('master', basename(indexPath)));
    }
    const master = await ours.cluster.startRecovered();
    assertSame(await ndjson(master), ours.lines, 'the log');
    assert.equal(master.events('index-built').length, ours.segments.length);
    assert.deepEqual(master.events('segment-damaged'), []);
  });
});
