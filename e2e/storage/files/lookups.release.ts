/** Lookups of keys and tags in sealed segments: what they read, and lookup files that fail. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { filterOf, searchAll, tagged } from '../../../harness/server/core/tags/support.ts';
import {
  flipBit,
  indexPaths,
  scrub,
  seedHashKeys,
  seqsOf,
} from '../../../harness/server/storage/sealed-support.ts';
import {
  FIRST,
  filesIn,
  type Opened,
  openError,
  using,
} from '../../../harness/server/storage/support.ts';
import { Dice, seeds } from '../../../harness/server/support.ts';
import { newDirectory } from '../../../harness/support/directory.ts';
import { waitFor } from '../../../harness/support/wait.ts';
import { DamagedError } from '../../../src/lib/server/core/log/cold-log.ts';
import type { Replica } from '../../../src/lib/server/core/log/replica.ts';
import { TagSearch } from '../../../src/lib/server/core/tags/tag-search.ts';
import { Directory, indexFile } from '../../../src/lib/server/storage/directory.ts';
import { EXIT_IO } from '../../../src/lib/server/storage/disk.ts';
import { writeIndex } from '../../../src/lib/server/storage/sealed/index-file.ts';
import { STEP_ROWS } from '../../../src/lib/server/storage/sealed/lookup-table.ts';
import type { SealedSegment } from '../../../src/lib/server/storage/sealed/sealed-segment.ts';
import { asBytes } from '../../../src/lib/server/storage/sealed/typed-bytes.ts';
import { type Call, WatchedDisk } from './watched-disk.ts';

const isLookup = ({ file }: Pick<Call, 'file'>) => file.startsWith('lookup');
const clientKey = (n: number) => `01234567-89ab-4cde-8f01-${n.toString(16).padStart(12, '0')}`;
const otherKey = (n: number) => `key/${n}`;
const formatTags = (seq: number) => `id:${seq},topic:${seq % 3}`;
const settle = ({ storage }: Opened) => storage.repairer.log.lookups.idle;

/** With blocks of 1000 bytes, a page has 7 rows, and a table of more than 30 rows is in a file. */
function newLog(t: TestContext, { segmentBytes = 3000, blockBytes = 1000 } = {}) {
  seedHashKeys(t);
  const path = newDirectory(t);
  const watched = new WatchedDisk();
  const events: string[] = [];
  const logEvent = ({ event }: { event: string }) => events.push(event);
  const options = { segmentBytes, blockBytes, disk: watched.disk, logEvent };
  const run = <Result>(work: (opened: Opened) => Result | Promise<Result>) =>
    using(path, options, work);
  const listFiles = () =>
    filesIn(path).flatMap((file) => (isLookup({ file }) ? [join(path, file)] : []));
  return { path, options, watched, events, run, listFiles };
}

function fill(replica: Replica, count: number, makeKey = otherKey, makeTags = formatTags): void {
  if (replica.logId === null) replica.begin('L');
  const { length } = replica.log;
  for (const seq of seqsOf(length + 1, length + count))
    assert.ok(replica.append(tagged([makeTags(seq)]), FIRST, [[seq, makeKey(seq)]]));
}

async function filledLog(t: TestContext, count: number) {
  const log = newLog(t);
  await log.run((opened) => {
    fill(opened.replica, count);
    return settle(opened);
  });
  return log;
}

/** Looks up the key and the tags of every `stride`th entry, and of some trimmed and future ones. */
function assertFindsAll({ log, keys }: Replica, stride = 1): void {
  for (let seq = Math.max(1, log.start - 30); seq <= log.length + 30; seq += stride) {
    const expected = seq >= log.start && seq <= log.length ? seq : undefined;
    assert.equal(keys.find(otherKey(seq))?.seq, expected);
    const isBackward = seq % 2 === 0;
    const found = searchAll(log, filterOf(formatTags(seq)), { isBackward });
    assert.deepEqual(found, expected ? [seq] : []);
  }
  const ofTopic = seqsOf(log.start, log.length).filter((seq) => seq % 3 === 1);
  assert.deepEqual(searchAll(log, filterOf('topic:1')), ofTopic);
  assert.deepEqual(searchAll(log, filterOf('topic:1'), { isBackward: true }), ofTopic);
}

describe('a key in sealed segments', () => {
  const COUNT = 1200;
  const dice = new Dice(1);
  const shuffle = (count: number) =>
    seqsOf(0, count - 1)
      .map((n) => [dice.integer(0, 1e9), n] as const)
      .sort((a, b) => a[0] - b[0])
      .map(([, n]) => n);
  const shuffled = shuffle(2 * COUNT + 1);
  const shuffledBatches = shuffle((2 * COUNT) / 40 + 1);
  /** The counter of the nth key. The first `COUNT` keys are stored, and the next ones are new. */
  const orders: Record<string, (n: number) => number> = {
    ascending: (n) => n,
    descending: (n) => 2 * COUNT - n,
    'in random order': (n) => shuffled[n] as number,
    'that fill gaps': (n) => (n <= COUNT ? 2 * n : 2 * (n - COUNT) - 1),
    'that fill rare gaps': (n) => (n <= COUNT ? n + Math.floor(n / 49) : 50 * (n - COUNT) - 1),
    'in shuffled batches': (n) => 40 * (shuffledBatches[Math.floor(n / 40)] as number) + (n % 40),
  };
  const shapes: Record<string, (counter: number) => string> = {
    decimal: (counter) => `order-${100_000_000 + counter}`,
    UUID: clientKey,
    'base 36 with two prefixes': (n) => `clientprefi${n % 2}${(n >> 1).toString(36)}`,
  };
  for (const [order, count] of Object.entries(orders)) {
    it(`loads no block if it is new, and one otherwise, for counters ${order}`, async (t) => {
      for (const format of Object.values(shapes)) {
        const makeKey = (n: number) => format(count(n));
        const { run } = newLog(t, { segmentBytes: 30_000, blockBytes: 4000 });
        await run(({ replica, storage: { repairer } }) => {
          fill(replica, COUNT, makeKey, () => '');
          const countBlocks = (n: number) => repairer.log.blocksWithKey(makeKey(n)).length;
          assert.deepEqual(seqsOf(COUNT + 1, 2 * COUNT).filter(countBlocks), []);
          // A gap in a range would make a new key read the index of that segment.
          for (const { head, index, firstSeq, lastSeq } of repairer.log.segments) {
            const inRanges = head.keyRanges.reduce((sum, [, from, to]) => sum + to + 1 - from, 0);
            const hashed = (index?.parts['key-hashes']?.length ?? 0) / 8;
            assert.equal(inRanges + hashed, lastSeq + 1 - firstSeq);
          }
          for (const seq of seqsOf(1, replica.log.coldLength))
            assert.deepEqual([countBlocks(seq), replica.keys.find(makeKey(seq))?.seq], [1, seq]);
        });
      }
    });
  }

  it('of the JavaScript client needs no row, even if requests overtake each other', async (t) => {
    const { run } = newLog(t, { segmentBytes: 30_000 });
    await run(({ replica, storage }) => {
      // Swaps neighbours within the first segment.
      const makeKey = (n: number) => clientKey(n > 1 && n < 100 ? n ^ 1 : n);
      fill(replica, COUNT, makeKey, () => '');
      const { segments, lookups } = storage.repairer.log;
      assert.ok(segments.length > 2 && !lookups.hasKeys);
      assert.ok(segments.every(({ head }) => head.keyRanges.length === 1));
    });
  });

  /** Writes the index that format 1 had for these keys: one range, with one row per block. */
  function writeFormat1(path: string, segment: SealedSegment, count: (seq: number) => number) {
    const rows = seqsOf(0, segment.blocks - 1).flatMap((block) => {
      const { firstSeq, lastSeq } = segment.startOf(block);
      const counters = seqsOf(firstSeq, lastSeq).map(count);
      return [0, block, Math.min(...counters), Math.max(...counters)];
    });
    const counters = seqsOf(segment.firstSeq, segment.lastSeq).map(count);
    const range = [
      clientKey(0).slice(0, 28),
      Math.min(...counters),
      Math.max(...counters),
    ] as const;
    const parts = { blocks: segment.blockTable, 'key-ranges': asBytes(new Uint32Array(rows)) };
    const head = { ...segment.head, keyRanges: [range] };
    writeIndex(new Directory(path, false), segment.name, { head, parts });
    const file = join(path, indexFile(segment.name));
    fs.writeFileSync(file, fs.readFileSync(file, 'latin1').replace('index/2', 'index/1'), 'latin1');
  }

  for (const order of ['ascending', 'in random order', 'that fill gaps']) {
    it(`loads no block if it is new, with format 1 indexes of counters ${order}`, async (t) => {
      const count = orders[order] as (n: number) => number;
      const makeKey = (n: number) => clientKey(count(n));
      const { path, run, events } = newLog(t, { segmentBytes: 30_000 });
      const segments = await run(({ replica, storage }) => {
        fill(replica, COUNT, makeKey, () => '');
        return storage.repairer.log.segments;
      });
      for (const segment of segments) writeFormat1(path, segment, count);
      await run(({ replica, storage }) => {
        assert.ok(replica.keys.areNew(seqsOf(COUNT + 1, 2 * COUNT).map(makeKey)));
        assert.equal(storage.repairer.log.reader.reads, 0);
        assert.equal(replica.keys.find(makeKey(70))?.seq, 70);
      });
      assert.equal(events.length, order === 'ascending' ? 0 : segments.length);
    });
  }
});

describe('a log of 100 segments', () => {
  it('starts without reading its rows, and looks up a new key or tag in a few pages', async (t) => {
    const { path, run, watched, listFiles } = await filledLog(t, 3400);
    const files = listFiles();
    assert.ok(indexPaths(path).length >= 100 && files.length <= 4);
    const listReads = (work: () => unknown) => {
      watched.calls = [];
      work();
      return watched.calls.filter(({ name }) => name === 'readSync');
    };
    watched.calls = [];
    await run(({ replica: { log, keys } }) => {
      // The first line, the head and the blocks of an index, and the summary of a lookup file.
      const countReads = (prefix: string) =>
        watched.calls.filter(({ name, file }) => name === 'readSync' && file.startsWith(prefix));
      assert.equal(countReads('index-000050').length, 3);
      assert.equal(countReads('lookup').length, 2 * files.length);
      for (const n of seqsOf(1, 50)) {
        const search = new TagSearch(log, filterOf(`new:${n}`), 1, log.coldLength, true);
        let steps = 0;
        const reads = listReads(() => {
          assert.equal(keys.find(`new/${n}`), undefined);
          for (; !search.isDone; steps += 1) search.step(1);
        });
        assert.ok(steps <= files.length + 1 && reads.length <= 2 * files.length);
        assert.ok(reads.every((call) => isLookup(call) && call.bytes <= 7 * 8));
      }
      const again = listReads(() => seqsOf(1, 50).map((n) => keys.find(`new/${n}`)));
      assert.ok(again.length < 10 * files.length, 'the filters save most reads');
    });
    assert.deepEqual(listFiles(), files);
  });
});

describe('a merge', () => {
  it('writes a bounded number of rows per turn of the event loop', async (t) => {
    const { run, watched } = newLog(t, { segmentBytes: 1_200_000, blockBytes: 65_536 });
    await run(async (opened) => {
      const makeTags = (seq: number) => seqsOf(1, 16).map((i) => (16 * seq + i).toString(36));
      opened.replica.begin('L');
      let most = 0;
      let total = 0;
      for (let from = 1; from < 40_000; from += 1000) {
        const tags = seqsOf(from, from + 999).map((seq) => makeTags(seq).join());
        assert.ok(opened.replica.append(tagged(tags), FIRST, []));
        for (let isIdle = false; !isIdle;) {
          watched.calls = [];
          isIdle = await Promise.race([settle(opened).then(() => true), setImmediate(false)]);
          const writes = watched.calls.filter((it) => isLookup(it) && it.name === 'writeSync');
          const rows = writes.reduce((sum, { bytes }) => sum + bytes / 8, 0);
          most = Math.max(most, rows);
          total += rows;
        }
      }
      assert.ok(total > 20 * STEP_ROWS && most <= 4 * STEP_ROWS, `${most} of ${total} rows`);
    });
  });

  it('frees the rows of trimmed entries', async (t) => {
    const { run, listFiles } = await filledLog(t, 600);
    const measure = () => listFiles().reduce((sum, file) => sum + fs.statSync(file).size, 0);
    const before = measure();
    for (const [start, share] of [
      [500, 0.4],
      [601, 0],
    ] as const) {
      await run(async (opened) => {
        opened.replica.trim(start);
        await settle(opened);
        assertFindsAll(opened.replica);
      });
      assert.ok(measure() <= share * before);
    }
  });

  for (const seed of seeds(4)) {
    it(`keeps lookups exact while the log changes under it, with seed ${seed}`, async (t) => {
      const dice = new Dice(seed);
      const { run, events, listFiles } = newLog(t, { segmentBytes: 1500, blockBytes: 500 });
      for (const _ of seqsOf(1, 3)) {
        await run(async ({ replica }) => {
          for (const _ of seqsOf(1, 6)) {
            fill(replica, dice.integer(1, 60));
            for (let turns = dice.integer(0, 12); turns > 0; turns -= 1) await setImmediate();
            const { start, length } = replica.log;
            if (dice.chance(0.3)) replica.trim(Math.min(length, start + dice.integer(0, 50)));
            else if (dice.chance(0.5))
              replica.truncate(Math.max(start, length - dice.integer(0, 50)));
            assertFindsAll(replica, 7);
          }
        });
        assert.ok(!listFiles().some((file) => file.endsWith('.new')));
      }
      assert.deepEqual(events, []);
    });
  }

  for (const code of ['EMFILE', 'EIO', 'ENOSPC']) {
    it(`loses no row and no descriptor if any one call fails with ${code}`, async (t) => {
      for (let index = 0, hasFailed = true; hasFailed; index += 1) {
        const { run, watched, events, listFiles } = newLog(t);
        await run(async (opened) => {
          const outcome = watched.failOnce(index, code, isLookup);
          for (const count of [40, 35]) {
            fill(opened.replica, count);
            await settle(opened);
          }
          hasFailed = outcome.hasFailed;
          watched.fail = () => false;
          assertFindsAll(opened.replica);
        });
        assert.deepEqual([...watched.openFiles], []);
        if (code === 'EMFILE') assert.deepEqual(events, []);
        await run(() => assert.equal(listFiles().length, 1));
      }
    });
  }

  it('is retried when the disk has space again', async (t) => {
    const { run, watched, listFiles } = newLog(t);
    watched.fail = (call) => isLookup(call) && call.name === 'writeSync' && 'ENOSPC';
    await run(({ replica }) => fill(replica, 200));
    await run(async (opened) => {
      assertFindsAll(opened.replica);
      assert.deepEqual(listFiles(), []);
      watched.fail = () => false;
      await waitFor('a lookup file', () => listFiles().some((file) => file.endsWith('.bin')));
    });
  });
});

describe('a lookup file', () => {
  const spoilers: Record<string, (file: string) => void> = {
    missing: (file) => fs.rmSync(file),
    empty: (file) => fs.truncateSync(file, 0),
    torn: (file) => fs.truncateSync(file, fs.statSync(file).size - 1),
    unfinished: (file) => fs.renameSync(file, `${file}.new`),
    'damaged in its head': (file) => flipBit(file, fs.statSync(file).size - 80),
  };
  for (const [state, spoil] of Object.entries(spoilers)) {
    it(`that is ${state} is rebuilt at a start, from the indexes alone`, async (t) => {
      const { run, events, listFiles } = await filledLog(t, 200);
      for (const file of listFiles()) spoil(file);
      await run(({ replica }) => assertFindsAll(replica));
      assert.deepEqual(events, []);
      assert.ok(listFiles().length > 0 && listFiles().every((file) => file.endsWith('.bin')));
    });
  }

  it('with many rows is rebuilt with a log event', async (t) => {
    const { run, events, listFiles } = await filledLog(t, 600);
    for (const file of listFiles()) fs.rmSync(file);
    await run(() => assert.deepEqual(events, ['lookups-building']));
  });

  it('of another log with the same file names is not used', async (t) => {
    const ours = await filledLog(t, 200);
    const theirs = newLog(t);
    await theirs.run((opened) => {
      fill(opened.replica, 200, (n) => `KEY/${n}`);
      return settle(opened);
    });
    for (const file of ours.listFiles()) fs.rmSync(file);
    for (const file of theirs.listFiles())
      fs.copyFileSync(file, file.replace(theirs.path, ours.path));
    await ours.run(({ replica }) => assertFindsAll(replica));
  });

  it('is rebuilt together with an index whose rows are damaged', async (t) => {
    const { path, run, events, listFiles } = await filledLog(t, 200);
    const index = indexPaths(path)[1] as string;
    flipBit(index, fs.statSync(index).size - 1);
    for (const file of listFiles()) fs.rmSync(file);
    await run(({ replica }) => assertFindsAll(replica));
    assert.deepEqual(events, ['index-built']);
  });

  it('with a damaged page hides no key and no tag, and is rebuilt', async (t) => {
    const { run, events, listFiles } = await filledLog(t, 200);
    const file = listFiles()[0] as string;
    for (const page of seqsOf(0, 9)) flipBit(file, 7 * 8 * page);
    await run(async (opened) => {
      const { log, keys } = opened.replica;
      let rejected = 0;
      for (const seq of seqsOf(1, 200)) {
        assert.deepEqual(searchAll(log, filterOf(`id:${seq}`)), [seq]);
        try {
          assert.equal(keys.find(otherKey(seq))?.seq, seq);
        } catch (error) {
          assert.ok(error instanceof DamagedError && error.isTransient);
          rejected += 1;
        }
      }
      assert.ok(rejected > 0 && rejected < 100);
      await settle(opened);
      assertFindsAll(opened.replica);
      assert.deepEqual([events, log.damage], [['index-damaged'], []]);
    });
    assert.ok(!fs.existsSync(file));
  });

  for (const [state, spoil] of Object.entries({
    deleted: (file: string) => fs.rmSync(file),
    damaged: (file: string) => flipBit(file, 3),
  })) {
    it(`that is ${state} while the node runs is rebuilt after the scrub`, async (t) => {
      const { run, events, listFiles } = await filledLog(t, 200);
      await run(async (opened) => {
        spoil(listFiles()[0] as string);
        if (state === 'deleted') assertFindsAll(opened.replica);
        await scrub(opened.storage.repairer);
        await settle(opened);
        assertFindsAll(opened.replica);
      });
      assert.deepEqual(events, ['index-damaged']);
      assert.ok(listFiles().length > 0);
    });
  }

  it('is not damaged by a transient error, at a start, in a lookup or in the scrub', async (t) => {
    const { path, options, run, watched, events, listFiles } = await filledLog(t, 200);
    const files = listFiles();
    const failReads = (call: Call) => isLookup(call) && call.name.startsWith('read') && 'ENOMEM';
    watched.fail = failReads;
    assert.equal((await openError(path, options)).exitCode, EXIT_IO);
    watched.fail = () => false;
    await run(async ({ replica, storage }) => {
      watched.fail = failReads;
      assert.throws(() => replica.keys.find(otherKey(1)), { isTransient: true });
      assert.deepEqual(searchAll(replica.log, filterOf('id:1')), [1]);
      await scrub(storage.repairer);
      watched.fail = () => false;
      assertFindsAll(replica);
    });
    assert.deepEqual([events, listFiles()], [[], files]);
  });
});
