/** Real nodes with a flipped bit in a sealed segment: detection, 503 for the range, and repair. */
import assert from 'node:assert/strict';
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
  damageEntry,
  indexedSegments,
  type SealedSegment,
  SMALL_SEGMENTS,
} from '../../harness/support/disk/segment-files.ts';
import {
  append,
  assertStatus,
  type HasUrl,
  health,
  messages,
  mustAppend,
  request,
  untilHealth,
} from '../../harness/support/http/client.ts';
import { follow } from '../../harness/support/http/events.ts';
import { kill, type NodeProcess, processes } from '../../harness/support/nodes/processes.ts';
import { waitFor } from '../../harness/support/wait.ts';
import { type Receipt, ReplicatedLogClient } from '../../src/client.ts';

const COUNT = 1000;
/** The damaged entry. It is in the second of three sealed segments. */
const SEQ = 375;
const CLUSTER_TOKEN = 'the-token-of-repairs';

/** The sealed segment that contains `SEQ`, once all indexes are written. */
async function segmentIn(directory: string): Promise<SealedSegment> {
  const segments = await indexedSegments(directory, 3);
  return segments.find(({ from, to }) => from <= SEQ && SEQ <= to) as SealedSegment;
}

/** Fills a fixed master and these secondaries, kills them all, and returns their segments. */
async function killedCluster<Id extends string = never>(t: TestContext, ...ids: Id[]) {
  const cluster = processes.newDiskCluster(t, { ...SMALL_SEGMENTS, CLUSTER_TOKEN });
  const startMaster = () => cluster.startRecovered();
  await cluster.addAll(ids);
  const secondaries = await Promise.all(ids.map((id) => cluster.start(id)));
  const master = await startMaster();
  const texts = await fill(master, COUNT);
  const lines = await ndjson(master);
  const segments = {} as Record<Id | 'master', SealedSegment>;
  for (const id of ['master' as const, ...ids]) {
    segments[id] = await segmentIn(cluster.directory(id));
  }
  await kill(master, ...secondaries);
  return { cluster, startMaster, texts, lines, segments };
}

/** Reads the damaged entry, and returns the range in the 503 response. */
async function damagedRange(node: HasUrl): Promise<{ from: number; to: number }> {
  const response = request(`${node.url}/messages/${SEQ}`);
  const { from, to } = await assertStatus('503 log-damaged', response);
  assert(from <= SEQ && SEQ <= to, `the range ${from} to ${to}`);
  return { from, to };
}

/** Waits for the repair of a segment, and asserts that the node then serves these lines. */
async function assertRepaired(node: NodeProcess, { name }: SealedSegment, lines: string) {
  const event = await waitFor('the repair', () => node.events('segment-repaired')[0]);
  assert.deepEqual([event.level, event.file], ['info', name]);
  assert.equal((await health(node)).damaged, undefined);
  assert.equal(await metric(node, 'damaged_entries'), 0);
  assert.equal(await metric(node, 'repaired_segments_total'), 1);
  assertSame(await ndjson(node), lines, 'the repaired log');
}

/** Asserts that a restarted node serves these lines from intact files. */
async function assertIntact(node: NodeProcess, lines: string) {
  assertSame(await ndjson(node), lines, 'the log after a restart');
  assert.deepEqual([...node.events('segment-damaged'), ...node.events('index-built')], []);
}

describe('a damaged segment without a good copy', () => {
  it('returns 503 for its range only, until the file is restored from a backup', async (t) => {
    const { startMaster, texts, lines, segments } = await killedCluster(t);
    const segment = segments.master;
    const backup = fs.readFileSync(segment.path);
    damageEntry(segment, SEQ);
    const master = await startMaster();
    const read = (query: string, headers = {}) =>
      request(`${master.url}/messages${query}`, { headers });
    const range = await damagedRange(master);
    const { from, to } = range;

    await t.test('reports the range in /health, the metric and the log', async () => {
      assert(segment.from <= from && to <= segment.to);
      assert.deepEqual((await health(master)).damaged, [range]);
      assert.equal(await metric(master, 'damaged_entries'), to - from + 1);
      const failed = await waitFor('a failed repair', () => master.events('repair-failed')[0]);
      assert.deepEqual([failed.level, failed.file], ['warn', segment.name]);
      assert.deepEqual(
        master.events('segment-damaged').map((line) => [line.level, line.file, line.from, line.to]),
        [['error', segment.name, from, to]],
      );
    });

    await t.test('returns 503 for every read that overlaps the range', async () => {
      for (const accept of ['application/json', 'application/x-ndjson']) {
        for (const query of ['', `?from=${to}`, `?limit=${from}`, `?last=${COUNT - to + 1}`]) {
          const problem = await assertStatus('503 log-damaged', read(query, { accept }));
          assert.deepEqual([problem.from, problem.to], [from, to]);
        }
      }
    });

    await t.test('ends a tail instead of skipping the range', async () => {
      const tail = await follow(t, master, '0').closed();
      assert(tail.messages.length < from);
      assertSame(tail.messages, texts.slice(0, tail.messages.length), 'the tail');
    });

    await t.test('serves the entries on both sides, and stays ready', async () => {
      assertSame((await read(`?limit=${from - 1}`)).body, texts.slice(0, from - 1), 'the start');
      assertSame((await read(`?from=${to + 1}`)).body, texts.slice(to), 'the end');
      assert.equal((await request(`${master.url}/readyz`)).status, 200);
    });

    await t.test('returns 503 for a key in the range instead of appending it twice', async () => {
      await assertStatus('503 log-damaged', retryBatch(master, SEQ));
      assert.equal((await retryBatch(master, 1)).status, 200);
      assert.equal((await health(master)).length, COUNT);
    });

    await kill(master);
    fs.writeFileSync(segment.path, backup);
    assertSame(await ndjson(await startMaster()), lines, 'the restored log');
  });

  it('never completes a list that reaches undetected damage', async (t) => {
    const { startMaster, segments } = await killedCluster(t);
    damageEntry(segments.master, SEQ);
    const master = await startMaster();
    const outcome = await request(`${master.url}/messages`).then(
      ({ body }) => body.type,
      () => 'aborted',
    );
    // The response is 503 if the damage is found before the headers are sent.
    assert(['aborted', '/problems/log-damaged'].includes(outcome), outcome);
    assert.equal((await health(master)).damaged.length, 1);
  });

  it('stays unreadable on all nodes and accepts appends, until it is trimmed', async (t) => {
    const { cluster, startMaster, texts, segments } = await killedCluster(t, 's1');
    for (const segment of Object.values(segments)) damageEntry(segment, SEQ);
    const nodes = [await cluster.start('s1'), await startMaster()] as const;
    const [, master] = nodes;
    for (const node of nodes) await damagedRange(node);
    for (const node of nodes)
      await waitFor('a failed repair', () => node.events('repair-failed')[0]);
    await mustAppend(master, { message: 'new', w: 2 }, { 'idempotency-key': 'new' });
    for (const node of nodes) await damagedRange(node);

    const start = Math.max(segments.master.to, segments.s1.to) + 1;
    await request(`${master.url}/messages?before=${start}`, { method: 'DELETE' });
    for (const node of nodes) {
      await untilHealth(node, { start });
      await waitFor('the damage to be gone', async () => !('damaged' in (await health(node))));
      assert.equal(await metric(node, 'damaged_entries'), 0);
      assertSame(await messages(node), [...texts.slice(start - 1), 'new'], 'the trimmed log');
    }
  });

  it('stops the catch-up of an empty secondary before the range', async (t) => {
    const { cluster, startMaster, texts, segments } = await killedCluster(t);
    damageEntry(segments.master, SEQ);
    const empty = await cluster.start('s1');
    const master = await startMaster();
    await waitFor('the master to report the cause', async () => {
      return /damaged/.test(JSON.stringify((await health(master)).secondaries[0].lastError ?? ''));
    });
    const received = await messages(empty);
    assert(received.length < SEQ);
    assertSame(received, texts.slice(0, received.length), 'the log of the secondary');
  });
});

describe('the JavaScript client', () => {
  it('fails over from a node with a damaged range', async (t) => {
    const { cluster, texts, segments } = await killedCluster(t, 's1', 's2');
    damageEntry(segments.s1, SEQ);
    // Without a master, s1 cannot find s2, so the damage stays.
    const [s1, s2] = await Promise.all([cluster.start('s1'), cluster.start('s2')]);
    const client = () => new ReplicatedLogClient({ nodes: [s1.url, s2.url] });
    const local = { readConcern: 'local' } as const;
    const read: string[] = [];
    for await (const { message } of client().readAll(local)) read.push(message);
    assertSame(read, texts, 'readAll');
    await damagedRange(s1);
    assert.equal((await client().get(SEQ, local)).message, texts[SEQ - 1]);
    assertSame(
      (await client().read({ ...local, from: SEQ })).messages,
      texts.slice(SEQ - 1),
      'read',
    );
    const tailed: string[] = [];
    for await (const { message } of client().tail({ ...local, from: 1 })) {
      if (tailed.push(message) === COUNT) break;
    }
    assertSame(tailed, texts, 'the tail');
  });
});

describe('a repair', { concurrency: true }, () => {
  it('follows the scrub, without any read', async (t) => {
    const { cluster, startMaster, lines, segments } = await killedCluster(t, 's1');
    damageEntry(segments.master, SEQ);
    await cluster.start('s1');
    const master = await startMaster();
    await assertRepaired(master, segments.master, lines);
    assert.equal(master.events('segment-damaged')[0]?.file, segments.master.name);
    assert((await metric(master, 'scrubbed_bytes_total')) > 0);
  });

  it('replaces a damaged index without another node', async (t) => {
    const cluster = processes.newDiskCluster(t, SMALL_SEGMENTS);
    const first = await cluster.startRecovered();
    const client = new ReplicatedLogClient({ nodes: [first.url] });
    const texts = textsFrom(1, 300);
    const [{ key }] = (await Promise.all(texts.map((text) => client.append(text)))) as [Receipt];
    await mustAppend(first, { message: 'in the open segment' });
    const lines = await ndjson(first);
    const [segment] = (await indexedSegments(cluster.directory('master'))) as [SealedSegment];
    await kill(first);
    // The index ends with the ranges of the client's keys, which a start does not read.
    const index = fs.readFileSync(segment.indexPath);
    fs.writeFileSync(segment.indexPath, index.fill(0xff, index.length - 4));

    const master = await cluster.startRecovered();
    await assertRepaired(master, segment, lines);
    assert.deepEqual(
      master.events('index-damaged').map(({ level, file }) => [level, file]),
      [['warn', basename(segment.indexPath)]],
    );
    await kill(master);
    const restarted = await cluster.startRecovered();
    await assertIntact(restarted, lines);
    const retry = await append(restarted, { message: texts[0] }, { 'idempotency-key': key });
    assert.deepEqual([retry.status, retry.body.seq], [200, 1]);
  });

  it('on a fixed master uses the secondary that has a good copy', async (t) => {
    const { cluster, startMaster, lines, segments } = await killedCluster(t, 's1', 's2');
    damageEntry(segments.master, SEQ);
    damageEntry(segments.s1, SEQ);
    await Promise.all([cluster.start('s1'), cluster.start('s2')]);
    const master = await startMaster();
    await request(`${master.url}/messages/${SEQ}`);
    await assertRepaired(master, segments.master, lines);
    assert.equal((await retryBatch(master, SEQ)).status, 200);
    await kill(master);
    const restarted = await startMaster();
    await assertIntact(restarted, lines);
    assert.equal((await retryBatch(restarted, SEQ)).status, 200);
  });

  it('on a secondary succeeds once its master is back', async (t) => {
    const { cluster, startMaster, lines, segments } = await killedCluster(t, 's1');
    damageEntry(segments.s1, SEQ);
    const s1 = await cluster.start('s1');
    await damagedRange(s1);
    const master = await startMaster();
    await assertRepaired(s1, segments.s1, lines);
    await kill(master, s1);
    await assertIntact(await cluster.start('s1'), lines);
  });

  it('succeeds if the index of the damaged segment is missing', async (t) => {
    const { cluster, startMaster, lines, segments } = await killedCluster(t, 's1');
    damageEntry(segments.master, SEQ);
    fs.rmSync(segments.master.indexPath);
    await cluster.start('s1');
    const master = await startMaster();
    await assertRepaired(master, segments.master, lines);
    assert.equal((await retryBatch(master, SEQ)).status, 200);
  });
});

describe('an elected member with a damaged segment', () => {
  it('repairs it, and then serves the whole log and its keys as master', async (t) => {
    const [members, master, member] = await processes.startElected(t, {
      ...SMALL_SEGMENTS,
      CLUSTER_TOKEN,
    });
    await fill(master, COUNT);
    const lines = await ndjson(master);
    const segment = await segmentIn(member.directory);
    await member.kill();
    damageEntry(segment, SEQ);
    await member.start();
    await request(`${member.url}/messages/${SEQ}`);
    await assertRepaired(member.process, segment, lines);

    await member.restart();
    await assertIntact(member.process, lines);
    await members.changeMaster(member);
    assert.equal((await retryBatch(member, SEQ)).status, 200);
  });
});
